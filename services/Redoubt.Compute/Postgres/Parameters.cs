using Redoubt.Compute.Configuration;
using Redoubt.Control.Postgres;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>What goes into postgresql.conf: defaults, the user's parameters, and those that Redoubt fixes. All values are plain text.</summary>
public static class Parameters
{
    private const string InPlace = "allow_in_place_tablespaces";

    /// <summary>Without these commits would not wait for the quorum. They are on the command line, which no file overrules, whoever writes into it.</summary>
    public static readonly IReadOnlyList<string> OnCommandLine = ["-c", "fsync=on", "-c", "wal_sync_method=fdatasync"];

    private static readonly (string Name, string Value)[] Defaults =
    [
        ("wal_level", "replica"),
        ("max_connections", "100"),
        ("shared_buffers", "128MB"),

        // With five other transactions at work a commit waits a moment for theirs: one round to the quorum for all of them.
        ("commit_delay", "400"),

        // No recovery replays from a checkpoint, and each one writes every changed page again.
        ("checkpoint_timeout", "15min"),
        ("dynamic_shared_memory_type", "posix"),
        ("max_wal_size", "1GB"),
        ("min_wal_size", "80MB"),
        ("timezone", "UTC"),
        ("log_timezone", "UTC"),
        ("datestyle", "iso, mdy"),
        ("default_text_search_config", "pg_catalog.english"),
    ];

    private static readonly (string Name, string Value)[] Defaults18 = [("file_copy_method", "copy"), ("io_method", "worker")];

    /// <summary>A base backup's pg_hba.conf trusts whoever gets to the socket, and its tablespaces are folders (docs/decisions/0109).</summary>
    private static readonly (string Name, string Value)[] ForBackups = [("unix_socket_permissions", "0700"), (InPlace, "on")];

    /// <summary>Those of the user's parameters that Redoubt refuses.</summary>
    public static IReadOnlyList<RejectedParameter> Refused(IReadOnlyDictionary<string, string> user) =>
    [
        .. from p in user
           let reason = FixedParameters.ReasonAgainst(p.Key, p.Value)
           where reason is not null && !IsTolerated(p.Key)
           select new RejectedParameter(p.Key, p.Value, reason),
    ];

    /// <summary>What the user should know of parameters that are taken, as far as it depends on neither the disk nor the volume.</summary>
    public static IEnumerable<string> Warnings(IReadOnlyDictionary<string, string> user, ComputeOptions options)
    {
        foreach (string warning in ParameterWarnings.Of(user))
        {
            yield return warning;
        }

        foreach (var (name, value) in user)
        {
            string? warning = name switch
            {
                _ when IsTolerated(name) => $"it is ignored; {FixedParameters.ReasonAgainst(name, value)}",
                _ when IsOfTls(name) && options.ServerTlsDir is null => "it has no effect, because TLS is off",
                "log_line_prefix" when options.JsonLogs => "it has no effect, because the server log is JSON",
                "shared_buffers" when MachineMemory.LimitMib() is { } limit && ParameterValue.Mib(value, unitKib: 8) >= limit =>
                    $"there are only {limit} MiB of memory, so PostgreSQL is killed when the buffers fill up; use a quarter of that",
                _ => null,
            };
            if (warning is not null)
            {
                yield return ParameterWarnings.Sentence(name, value, warning);
            }
        }
    }

    /// <summary>Whether PostgreSQL looks at a parameter only when it sets up TLS.</summary>
    public static bool IsOfTls(string name) => name.StartsWith("ssl_", StringComparison.Ordinal);

    /// <summary>The first part of the configuration, which is right for a stock server on a base backup too: defaults, then the user's parameters but those that are refused.</summary>
    /// <param name="version">PostgreSQL's.</param>
    /// <param name="user">Names in lower case.</param>
    /// <param name="more">What the agent adds.</param>
    public static string Portable(PgVersion version, IReadOnlyDictionary<string, string> user, IEnumerable<(string Name, string Value)> more) => Lines(
        [
            .. Defaults, .. version >= PgVersion.Pg18 ? Defaults18 : [], .. ForBackups,
            .. user.Where(p => FixedParameters.ReasonAgainst(p.Key, p.Value) is null).Select(p => (p.Key, p.Value)),
            .. more,
        ]);

    /// <summary>The second part, which is right only over Redoubt's storage: what is fixed.</summary>
    /// <param name="user">Names in lower case.</param>
    /// <param name="more">What the agent adds.</param>
    public static string Own(IReadOnlyDictionary<string, string> user, IEnumerable<(string Name, string Value)> more) => Lines(
        [
            .. user.ContainsKey(InPlace) ? [] : new[] { (InPlace, "off") },
            .. HugePageLimit.Forbids(user) ? new[] { ("huge_pages", "off") } : [],
            .. FixedParameters.All.Where(p => p.Value is not null).Select(p => (p.Name, p.Value!)),
            .. more,
        ]);

    private static bool IsTolerated(string name) => FixedParameters.All.Any(p => p.IsTolerated && p.Name == name);

    private static string Lines(IEnumerable<(string Name, string Value)> parameters) => string.Concat(parameters.Select(p => ParametersFile.Line(p.Name, p.Value)));
}
