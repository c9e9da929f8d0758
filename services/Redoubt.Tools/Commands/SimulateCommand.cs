using System.CommandLine;
using System.Diagnostics;
using Redoubt.CommandLine;
using Redoubt.Local.Toolchain;
using Redoubt.Tools.Testing;

namespace Redoubt.Tools.Commands;

/// <summary><c>./redoubt simulate</c>: the storage protocol on simulated time, disks and network (services/Redoubt.Simulation), which is built for it: it
/// stands on the services, and the command line does not.</summary>
internal static class SimulateCommand
{
    private const string Project = "services/Redoubt.Simulation";

    public static Command Create()
    {
        var seed = new Option<int?>("--seed") { Description = "Seed of the first schedule (default: random)." };
        var schedules = new Option<int?>("--schedules") { Description = "Number of schedules, with consecutive seeds (default: 1 with --seed, otherwise 500)." };
        var trace = new Option<bool>("--trace") { Description = "Print every event of one schedule." };
        var profile = new Option<string>("--profile")
        {
            Description = "full: long histories with trimming and the archive. light: short ones with many recoveries. "
                + "branches: trees of branches. shards: three copies of each page, with changes of the layout. "
                + "restores: a volume that is in use while it is restored. archives: base backups and retention under faults. "
                + "pools: several volumes on shared nodes, with drains and restarts. "
                + "placement: no protocol, but the balance and repair times of 10,000 volumes on 100 nodes.",
            DefaultValueFactory = _ => "full",
        };
        profile.AcceptOnlyFromAmong("full", "light", "branches", "shards", "restores", "archives", "pools", "placement");
        var command = new Command(
            "simulate", "Run the storage protocol in the deterministic simulator. A failure prints its seed.\n\nExample: ./redoubt simulate --seed 42 --trace")
        {
            seed, schedules.Within(1, int.MaxValue), profile, trace,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            if (parsed.GetValue(profile) == "placement")
            {
                parsed.WarnNoEffect("with --profile placement", schedules, trace);
            }
            else if (parsed.GetValue(trace) && parsed.GetValue(schedules) > 1)
            {
                parsed.WarnNoEffect("with --trace, which runs one schedule", schedules);
            }

            await TestSession.BuildAsync(Project, cancellation);
            string folder = RepositoryLayout.BuildOutput(Path.Combine(RepositoryLayout.Root, Project));
            List<string> arguments = [Path.Combine(folder, "Redoubt.Simulation.dll"), "--profile", parsed.GetValue(profile)!];
            arguments.AddRange(parsed.GetValue(seed) is { } first ? ["--seed", $"{first}"] : []);
            arguments.AddRange(parsed.GetValue(schedules) is { } count ? ["--schedules", $"{count}"] : []);
            arguments.AddRange(parsed.GetValue(trace) ? ["--trace"] : []);
            using var simulator = Process.Start(RepositoryLayout.DotnetHost, arguments);
            return await Tool.EndAsync(simulator, cancellation);
        });
        return command;
    }
}
