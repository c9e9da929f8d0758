using System.Globalization;
using System.Text.RegularExpressions;
using Redoubt.Control.Postgres;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>Finds out which of the user's parameters cannot be, and why.</summary>
/// <param name="version">PostgreSQL's.</param>
/// <param name="trial">Asks PostgreSQL; prepared.</param>
public sealed partial class ParameterJudge(PgVersion version, ParameterTrial trial)
{
    /// <summary>Parameters with those that are refused taken out: by Redoubt at once, by PostgreSQL after asking it.</summary>
    public async Task<(IReadOnlyDictionary<string, string> Accepted, IReadOnlyList<RejectedParameter> Rejected)> JudgeAsync(
        IReadOnlyDictionary<string, string> parameters, CancellationToken cancellationToken)
    {
        var rejected = new List<RejectedParameter>(Parameters.Refused(parameters));
        var left = parameters.Where(p => !rejected.Exists(r => r.Name == p.Key)).ToDictionary();
        await RejectLibrariesAsync(left, rejected, cancellationToken).ConfigureAwait(false);
        while (left.Count > 0)
        {
            var complaints = await AskAsync(left, cancellationToken).ConfigureAwait(false);
            if (complaints.Count == 0)
            {
                break;
            }

            var named = complaints.SelectMany(c => Named(left, c).Select(p => (p, c))).DistinctBy(n => n.p.Key).ToList();
            if (named.Count == 0)
            {
                left = await AddOneByOneAsync(left, complaints[0], rejected, cancellationToken).ConfigureAwait(false);
                break;
            }

            foreach (var ((name, value), complaint) in named)
            {
                rejected.Add(new RejectedParameter(name, value, complaint));
                left.Remove(name);
            }
        }

        return (left, rejected);
    }

    private Task<IReadOnlyList<string>> AskAsync(Dictionary<string, string> parameters, CancellationToken cancellationToken) =>
        trial.ComplaintsAsync(
            Parameters.Portable(version, parameters, parameters.Keys.Any(Parameters.IsOfTls) ? trial.SetUpTls() : []) + Parameters.Own(parameters, []),
            cancellationToken,
            needsHugePages: ParameterValue.IsOn(parameters.GetValueOrDefault("huge_pages")),
            hasLibraryParameters: parameters.ContainsKey("shared_preload_libraries") && parameters.Keys.Any(name => name.Contains('.', StringComparison.Ordinal)));

    /// <summary>PostgreSQL loads these when a session begins: a name that is wrong keeps everybody out.</summary>
    private async Task RejectLibrariesAsync(Dictionary<string, string> left, List<RejectedParameter> rejected, CancellationToken cancellationToken)
    {
        foreach (var (name, value) in left.Where(p => p.Key is "session_preload_libraries" or "local_preload_libraries").ToArray())
        {
            string libraries = name == "session_preload_libraries" ? value
                : string.Join(", ", value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(l => $"\"$libdir/plugins/{l.Trim('"')}\""));
            if (libraries.Length > 0
                && await trial.LibraryComplaintAsync(libraries, cancellationToken).ConfigureAwait(false) is { } complaint)
            {
                rejected.Add(new RejectedParameter(name, value, complaint));
                left.Remove(name);
            }
        }
    }

    /// <summary>The parameters that a complaint is about, as it says <c>parameter "x"</c> or quotes the number of a line of the file that cannot be read.</summary>
    private static IEnumerable<KeyValuePair<string, string>> Named(Dictionary<string, string> parameters, string complaint)
    {
        var name = ParameterName().Match(complaint);
        return name.Success ? parameters.Where(p => string.Equals(p.Key, name.Groups[1].Value, StringComparison.OrdinalIgnoreCase)).Take(1) : [];
    }

    /// <summary>Takes in one parameter after the other, and those that did not fit once more as long as others came in, because some need each other.</summary>
    private async Task<Dictionary<string, string>> AddOneByOneAsync(
        Dictionary<string, string> parameters, string complaint, List<RejectedParameter> rejected, CancellationToken cancellationToken)
    {
        var fitting = new Dictionary<string, string>();
        var waiting = parameters;
        var reasons = new Dictionary<string, string>();
        for (int before = -1; waiting.Count > 0 && fitting.Count > before;)
        {
            before = fitting.Count;
            var again = new Dictionary<string, string>();
            foreach (var parameter in waiting)
            {
                var complaints = await AskAsync(fitting.Append(parameter).ToDictionary(), cancellationToken).ConfigureAwait(false);
                if (complaints.Count == 0)
                {
                    fitting.Add(parameter.Key, parameter.Value);
                }
                else
                {
                    reasons[parameter.Key] = complaints[0];
                    again.Add(parameter.Key, parameter.Value);
                }
            }

            waiting = again;
        }

        rejected.AddRange(waiting.Select(p => new RejectedParameter(p.Key, p.Value, reasons.GetValueOrDefault(p.Key, complaint))));
        return fitting;
    }

    [GeneratedRegex(@"parameter (?:name )?""([^""]+)""")]
    private static partial Regex ParameterName();
}
