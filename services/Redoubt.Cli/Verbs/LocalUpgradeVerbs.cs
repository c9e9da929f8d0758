using System.Globalization;
using Redoubt.Cli.Commands;
using Redoubt.Cli.Commands.Upgrades;
using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Supervision;
using Redoubt.Local.Upgrades;

namespace Redoubt.Cli.Verbs;

/// <summary>Asks the supervisor for a major upgrade of a local cluster, and prints the outcome.</summary>
internal sealed class LocalUpgradeVerbs : UpgradeVerbs<LocalCall>
{
    protected override Task<int> RollBackAsync(LocalCall call, bool force) => Rollback.RunAsync(call, force);

    protected override async Task<Report> UpgradeAsync(LocalCall call, int version, string? branch, bool force)
    {
        var paths = call.Paths(destructive: branch is null);
        var spec = paths.RequireSpec();
        string options = paths.Options(spec.Name);
        if (version < spec.Postgres || (version == spec.Postgres && branch is not null))
        {
            string advice = spec.Rollback?.Postgres == version ? $"./redoubt upgrade --rollback {options} returns to that one"
                : "name a newer version";
            throw CliException.Usage($"{spec.Name} has PostgreSQL {spec.Postgres} already", $"{advice}.");
        }

        (spec with { Postgres = version, Archive = null }).Validate();
        _ = await ControlClient.StatusAsync(paths, call.Cancellation);
        var result = new UpgradeResult(spec.Postgres, spec.Postgres) { Upgraded = true, Rollback = spec.Rollback };
        if (version != spec.Postgres)
        {
            string bin = await ProgramsAsync(spec, paths, version, call.Cancellation);
            var request = new UpgradeRequest(UpgradeVerb.Start) { Postgres = version, Branch = branch, Force = force, Bin = bin };
            result = await UpgradeClient.RunAsync(paths, request, Console.WriteLine, call.Cancellation);
        }

        if (!call.IsJson && result.Output is { } report)
        {
            (result.Failure is null ? Console.Out : Console.Error).WriteLine($"pg_upgrade reports:\n{report.TrimEnd()}");
        }

        return result.Failure is { } failure
            ? new Report(result) { Failure = new CliException(failure) }
            : new Report(result, [.. Lines(result, paths.RequireSpec(), options)]);
    }

    private static async Task<string> ProgramsAsync(ClusterSpec spec, ClusterPaths paths, int major, CancellationToken cancellation)
    {
        string bin = await Prerequisites.PrepareAsync(spec with { Postgres = major }, paths, Console.WriteLine, cancellation);
        if (!File.Exists(Path.Combine(bin, "pg_upgrade")))
        {
            throw new CliException(
                $"PostgreSQL {major} in {bin} has no pg_upgrade", $"name the folder of a build that has it with REDOUBT_PG_BIN_{major}.");
        }

        return bin;
    }

    private static IEnumerable<string> Lines(UpgradeResult result, ClusterSpec spec, string options)
    {
        if (result.Branch is { } branch)
        {
            yield return $"Branch {branch.Name} has PostgreSQL {result.To}; ./redoubt branch delete {branch.Name} {options} deletes it.";
            yield return branch.Uri;
            yield break;
        }

        yield return result.PauseSeconds is { } pause
            ? string.Create(CultureInfo.InvariantCulture, $"{spec.Name} has PostgreSQL {result.To}, after a pause of {pause:0.0} s.")
            : $"{spec.Name} has PostgreSQL {result.To} already.";
        if (spec.Rollback is { } point)
        {
            yield return $"To return to PostgreSQL {point.Postgres}: ./redoubt upgrade --rollback {options}";
            yield return Rollback.HowToFree(spec, point.Snapshot, options);
        }
    }
}
