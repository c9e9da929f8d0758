using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Redoubt.CommandLine;
using Redoubt.Control.Branches;
using Redoubt.Control.Resources;
using Redoubt.Control.Values;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Kubectl.Operations;

namespace Redoubt.Kubectl.Verbs;

/// <summary>The options that describe a branch, and the spec that they make.</summary>
internal static partial class BranchOptions
{
    public static readonly Option<string?> Script = SharedOptions.Script();

    public static readonly Option<string?> ScriptDatabase = SharedOptions.ScriptDatabase();

    /// <summary>As the CRD has them.</summary>
    private const int LongestScript = 131_072, LargestNumber = 99_999;

    private static readonly Option<string?> From = SharedOptions.Parent();
    private static readonly Option<string?> At = SharedOptions.BranchPoint();
    private static readonly Option<string?> Expires = SharedOptions.Expires().WithNote("A reset starts the time again.");

    private static readonly Option<string?> MaxSize = SharedOptions.MaxSize();

    private static readonly Option<string?> SleepAfter = SharedOptions.SleepAfter();

    private static readonly Option<bool> Backup = SharedOptions.Backup();

    public static IReadOnlyList<Option> All => [From, At, Expires, MaxSize, SleepAfter, Script, ScriptDatabase, Backup];

    /// <summary>The spec without its cluster.</summary>
    /// <exception cref="PluginException">A value is invalid.</exception>
    public static DatabaseBranchSpec Read(Invocation invocation, DateTimeOffset now)
    {
        var (spec, at) = (new DatabaseBranchSpec(), Point(invocation.Value(At), now));
        string? expires = invocation.Value(Expires) is { } text and not GatewaySpec.Never ? Field(Expires, text) : null;
        return spec with
        {
            Parent = invocation.Value(From) is { } parent ? ObjectName.Checked(parent, "branch") : null,
            Snapshot = at.Snapshot,
            Lsn = at.Lsn,
            Time = at.TimeField,
            ExpiresAfter = expires,
            DeleteOnExpiry = expires is not null,
            MaxSize = invocation.Value(MaxSize) is { } size ? Quantity(size) : spec.MaxSize,
            Script = ReadScript(invocation),
            Backup = invocation.Has(Backup) ? true : null,
            Compute = spec.Compute with
            {
                SleepAfter = invocation.Value(SleepAfter) is not { } idle ? spec.Compute.SleepAfter
                    : idle == GatewaySpec.Never ? idle : Field(SleepAfter, idle),
            },
        };
    }

    /// <summary>Null without <c>--script</c>.</summary>
    /// <exception cref="PluginException">The file cannot be read, or cannot run as one transaction.</exception>
    public static BranchScriptSpec? ReadScript(Invocation invocation)
    {
        if (invocation.Value(Script) is not { } file)
        {
            return invocation.Has(ScriptDatabase) ? throw PluginException.Usage("--script-database needs --script FILE.") : null;
        }

        string sql = Text(file);
        string? problem = string.IsNullOrWhiteSpace(sql) ? "it is empty"
            : sql.Length > LongestScript ? "it is too long; put it into a ConfigMap, and name that in spec.script.configMapKeyRef"
            : ScriptText.Problem(sql);
        return problem is null
            ? new BranchScriptSpec { Sql = sql, Database = invocation.Value(ScriptDatabase) }
            : throw new PluginException($"--script: {UserText.Quote(file)} cannot be used: {problem.TrimEnd('.')}.");
    }

    private static string Text(string file)
    {
        try
        {
            return new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true).GetString(File.ReadAllBytes(file));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            string why = e is DecoderFallbackException ? "it is not UTF-8" : e.Message.TrimEnd('.');
            throw new PluginException($"--script: {UserText.Quote(file)} cannot be read ({why}).");
        }
    }

    /// <summary>What is neither an LSN nor a time is a snapshot's name.</summary>
    private static RestoreTarget Point(string? text, DateTimeOffset now)
    {
        if (text is null || RestoreTarget.IsLsn(text))
        {
            return new RestoreTarget(null, null, text);
        }

        try
        {
            var time = PointInTime.Parse(text, now);
            return time <= now
                ? new RestoreTarget(null, time, null)
                : throw new PluginException($"--at: {PointInTime.Format(time)} is in the future; a time without a zone is UTC.");
        }
        catch (FormatException e)
        {
            return ObjectName.IsValid(text) ? new RestoreTarget(text, null, null) : throw PluginException.Usage($"--at: {e.Message}");
        }
    }

    /// <summary>A duration as the CRD takes it.</summary>
    private static string Field(Option option, string text)
    {
        try
        {
            var length = Duration.Parse(text).Length;
            string field = Duration.Format(length);
            return WholeUnits().IsMatch(field) ? field : throw new FormatException(string.Create(
                CultureInfo.InvariantCulture, $"{UserText.Quote(text)} is not 1 to {LargestNumber} seconds, minutes, hours or days."));
        }
        catch (FormatException e)
        {
            throw PluginException.Usage($"{option.Name}: {e.Message}");
        }
    }

    private static string Quantity(string text) => Size().Match(text) is { Success: true } match
        ? match.Groups["number"].Value + match.Groups["unit"].Value
        : throw PluginException.Usage($"--max-size: {UserText.Quote(text)} is not a size; write for example 500Mi or 20Gi.");

    [GeneratedRegex(@"^[1-9][0-9]{0,4}(s|min|h|d)\z")]
    private static partial Regex WholeUnits();

    [GeneratedRegex(@"^(?<number>[0-9]{1,16}(\.[0-9]{1,3})?) ?(?<unit>[MGTP]i?)B?\z")]
    private static partial Regex Size();
}
