using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Redoubt.Cli.Commands.Branches;
using Redoubt.CommandLine;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Supervision;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Upgrades;

namespace Redoubt.Cli.Commands.Upgrades;

/// <summary><c>./redoubt upgrade</c>.</summary>
internal static class UpgradeCommand
{
    public static Command Create()
    {
        var (name, dir, output) = (ClusterOptions.Name(), ClusterOptions.Dir(), ClusterOptions.Output());
        var postgres = SharedOptions.NewVersion<int?>();
        var rehearse = SharedOptions.Rehearse().WithNote("The expected pause is printed.");
        var rollback = SharedOptions.Rollback();
        var force = SharedOptions.ForceUpgrade();
        var command = new Command(
            "upgrade",
            $"{SharedVerbs.Summary("upgrade")}\n\n"
            + "Example: ./redoubt upgrade --postgres 18")
        {
            postgres, rehearse, rollback, force, name, dir, output,
        };
        command.SetAction((parsed, cancellation) =>
        {
            bool isBack = parsed.GetValue(rollback), json = parsed.GetValue(output) == "json";
            if (isBack == parsed.IsGiven(postgres) || (isBack && parsed.IsGiven(rehearse)))
            {
                throw new CliException(
                    "Name the new version with --postgres, or give --rollback without --postgres and --rehearse.", CliException.WrongUsage);
            }

            string? branch = parsed.GetValue(rehearse) is { } given ? BranchOptions.RequireName(given) : null;
            if (branch is not null)
            {
                parsed.WarnNoEffect("with --rehearse, which changes nothing in the cluster", force);
            }

            var paths = ClusterOptions.Paths(parsed, name, dir, destructive: branch is null);
            var spec = ClusterSpec.Load(paths.Spec)
                ?? throw new CliException($"There is no cluster in {paths.Folder}; make one with ./redoubt up");
            var request = new UpgradeRequest(UpgradeVerb.Start)
            {
                Postgres = parsed.GetValue(postgres) ?? 0,
                Branch = branch,
                Force = branch is null && parsed.GetValue(force),
            };
            return isBack ? RollbackCommand.RunAsync(spec, paths, request.Force, json, cancellation)
                : RunAsync(spec, paths, request, json, cancellation);
        });
        return command;
    }

    private static async Task<int> RunAsync(
        ClusterSpec spec, ClusterPaths paths, UpgradeRequest request, bool json, CancellationToken cancellation)
    {
        var lines = json ? Console.Error : Console.Out;
        string options = paths.Options(spec.Name);
        if (request.Postgres < spec.Postgres || (request.Postgres == spec.Postgres && request.Branch is not null))
        {
            string advice = spec.Rollback?.Postgres == request.Postgres ? $"./redoubt upgrade --rollback {options} returns to that one"
                : "name a newer version";
            throw new CliException($"{spec.Name} has PostgreSQL {spec.Postgres} already; {advice}.", CliException.WrongUsage);
        }

        (spec with { Postgres = request.Postgres, Archive = null }).Validate();
        _ = await ControlClient.StatusAsync(paths, cancellation);
        var result = request.Postgres == spec.Postgres
            ? new UpgradeResult(spec.Postgres, spec.Postgres) { Upgraded = true, Rollback = spec.Rollback }
            : await UpgradeClient.RunAsync(
                paths, request with { Bin = await ProgramsAsync(spec, paths, request.Postgres, lines, cancellation) },
                lines.WriteLine, cancellation);
        if (json)
        {
            Console.WriteLine(JsonSerializer.Serialize(result, ClusterSpec.Json));
        }
        else if (result.Output is { } report)
        {
            (result.Failure is null ? Console.Out : Console.Error).WriteLine($"pg_upgrade reports:\n{report.TrimEnd()}");
        }

        if (result.Failure is { } failure)
        {
            throw new CliException(failure);
        }

        if (!json)
        {
            Print(result, ClusterSpec.Load(paths.Spec)!, options);
        }

        return 0;
    }

    private static async Task<string> ProgramsAsync(
        ClusterSpec spec, ClusterPaths paths, int major, TextWriter lines, CancellationToken cancellation)
    {
        string bin = await Prerequisites.PrepareAsync(spec with { Postgres = major }, paths, lines.WriteLine, cancellation);
        return File.Exists(Path.Combine(bin, "pg_upgrade")) ? bin : throw new CliException(
            $"PostgreSQL {major} in {bin} has no pg_upgrade; name the folder of a build that has it with REDOUBT_PG_BIN_{major}.");
    }

    private static void Print(UpgradeResult result, ClusterSpec spec, string options)
    {
        if (result.Branch is { } branch)
        {
            Console.WriteLine(
                $"Branch {branch.Name} has PostgreSQL {result.To}; ./redoubt branch delete {branch.Name} {options} deletes it.");
            Console.WriteLine(branch.Uri);
            return;
        }

        Console.WriteLine(result.PauseSeconds is { } pause
            ? string.Create(CultureInfo.InvariantCulture, $"{spec.Name} has PostgreSQL {result.To}, after a pause of {pause:0.0} s.")
            : $"{spec.Name} has PostgreSQL {result.To} already.");
        if (spec.Rollback is { } point)
        {
            Console.WriteLine($"To return to PostgreSQL {point.Postgres}: ./redoubt upgrade --rollback {options}");
            Console.WriteLine(RollbackCommand.HowToFree(spec, point.Snapshot, options));
        }
    }
}
