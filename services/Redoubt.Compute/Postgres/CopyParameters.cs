using Redoubt.Control.Postgres;

namespace Redoubt.Compute.Postgres;

/// <summary>Keeps the background workers of a copy from acting on other systems, and names those that no parameter can stop.</summary>
internal static class CopyParameters
{
    private const string Libraries = "shared_preload_libraries";
    private const string CronJobs = "cron.launch_active_jobs";
    private const string Outbound = "redoubt.outbound";
    private const string Workers = "max_logical_replication_workers";

    /// <summary>Extensions whose workers connect to other servers, or run the user's jobs, by themselves.</summary>
    private static readonly string[] ActOnTheirOwn = ["citus", "pg_net", "pgactive", "pglogical", "spock", "timescaledb"];

    /// <summary>Parameters that name standbys. A commit or a logical slot would wait for those, and a branch has none.</summary>
    private static readonly string[] NameStandbys = [SynchronousStandbys.Parameter, "synchronized_standby_slots"];

    /// <summary>The extra parameters of a branch, or of a copy that refuses outbound connections, each with its warning.</summary>
    public static IEnumerable<(string Name, string? Value, string Warning)> OfIsolated(
        IReadOnlyDictionary<string, string> user, Guid copy, bool isBranch)
    {
        foreach (var (name, value) in user)
        {
            if (isBranch ? NameStandbys.Contains(name) && value.Length > 0 : SynchronousStandbys.IsRefused(name, value))
            {
                string reason = isBranch ? "a branch has no standbys" : "a copy does not have the original's standbys";
                yield return (name, "", ParameterWarnings.Sentence(name, value, $"it is ignored, because {reason}"));
            }
            else if (name == Outbound && !value.EndsWith($" for {copy:D}", StringComparison.Ordinal))
            {
                yield return (name, null, ParameterWarnings.Sentence(
                    name, value, $"it is ignored, because it does not name this copy; write what SHOW {Outbound} prints after a SET"));
            }
        }
    }

    /// <summary>The parameters that a copy's primary sets, each with its warning. An entry with a null value is only a warning.</summary>
    /// <param name="holdFailure">Why the subscriptions could not be disabled; null when they were.</param>
    public static IEnumerable<(string Name, string? Value, string Warning)> Of(
        IReadOnlyDictionary<string, string> user, string? holdFailure)
    {
        if (holdFailure is not null)
        {
            yield return (Workers, "0", ParameterWarnings.Sentence(
                Workers, "0", "this cluster is a copy, and this holds back all subscriptions, "
                + $"because they cannot be disabled ({holdFailure}); "
                + "end the prepared transaction that locks pg_subscription, then restart the primary"));
        }

        var list = user.GetValueOrDefault(Libraries, "");
        var loaded = ParameterValue.Libraries(list);
        if (loaded.Contains("pg_cron") && !user.ContainsKey(CronJobs))
        {
            yield return (CronJobs, "off", ParameterWarnings.Sentence(
                CronJobs, "off", "this cluster is a copy, so the jobs of pg_cron are held back; set the parameter to on to release them"));
        }

        if (loaded.Intersect(ActOnTheirOwn).ToList() is [_, ..] active)
        {
            yield return (Libraries, null, ParameterWarnings.Sentence(
                Libraries, list, $"this cluster is a copy, and the background workers of {string.Join(", ", active)} still run"));
        }
    }
}
