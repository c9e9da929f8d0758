using System.Diagnostics;
using System.Globalization;
using Redoubt.Simulation;
using Redoubt.Simulation.Fleets;
using Redoubt.Simulation.Pools;

// Runs schedules of the storage protocol's simulation: --seed N (default: by chance), --schedules K (default 1 with a seed, 500 without),
// --profile full|light|branches|shards|restores|archives|pools|placement.
int? seed = Number("--seed");
int schedules = Number("--schedules") ?? (seed is null ? 500 : 1);
int first = seed ?? Random.Shared.Next(1_000_000_000);
var profile = (Text("--profile") is { } name ? Profile.Named(name) : null) ?? Profile.Full;
long began = Stopwatch.GetTimestamp();
if (Text("--profile") == "placement")
{
    FleetStudy.Run(first);
    return 0;
}

if (args.Contains("--trace"))
{
    string? violation = profile == Profile.Pools
        ? new PoolSchedule(first, Console.WriteLine).Run() : new Schedule(first, Console.WriteLine, profile: profile).Run();
    Console.WriteLine(violation ?? "no promise was broken");
    return 0;
}

var result = Campaign.Run(first, schedules, line => Console.WriteLine(line), profile);
Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
    $"{result.Schedules} schedules from seed {first}: {result.Acknowledged} records acknowledged, {result.Opened} writers opened the volume, {result.Reads} pages read, {result.Snapshots} snapshots made and {result.SnapshotReads} pages of them read, {result.Archived} records found in archives with {result.ArchiveGaps} gaps, {result.Restored} moments restored, {result.LeasesLost} leases lost, {result.Replaced} copies replaced, {result.Branches} branches made with {result.BranchRecords} records and {result.BranchReads} pages read, {result.Faults} faults, {result.Events} events, {result.SimulatedSeconds:0} s simulated in {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s"));
Console.WriteLine("coverage: " + string.Join(", ", result.Coverage.Select(c => $"{c.Goal} {c.Times}")));
if (result.Failures.Count == 0)
{
    string missed = string.Join(", ", result.Missed(profile));
    Console.Error.Write(missed.Length == 0 ? "" : $"No schedule reached the coverage goals {missed}.\n");
    return missed.Length == 0 ? 0 : 1;
}

Console.Error.WriteLine($"{result.Failures.Count} schedules broke a promise; run one again with ./redoubt simulate --profile {profile.Name} --seed {result.Failures[0].Seed}");
return 1;

int? Number(string option) => Text(option) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

string? Text(string option) => Array.IndexOf(args, option) is >= 0 and int at ? args[at + 1] : null;
