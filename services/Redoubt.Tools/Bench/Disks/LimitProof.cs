using System.Text.Json;
using Redoubt.Local.Toolchain;

namespace Redoubt.Tools.Bench.Disks;

/// <summary>Verifies with fio that the disk limits are enforced, on a disk like the servers'.</summary>
internal static class LimitProof
{
    private const int Seconds = 2;

    /// <summary>The factor by which fio may exceed a limit, because the kernel allows a burst at the start.</summary>
    private const double Tolerance = 1.2;

    private static readonly (string Kind, string Mode, int IsDirect)[] Kinds =
        [("direct writes", "write", 1), ("buffered writes", "write", 0), ("reads", "read", 1)];

    /// <exception cref="CliException">fio has exceeded a limit.</exception>
    public static async Task<List<BenchReport.Row>> RunAsync(DiskLimits limits, CancellationToken cancellation)
    {
        string fio = Programs.Require("fio"), folder = Path.Combine(RepositoryLayout.Home, $"bench-{Environment.ProcessId}-fio");
        var report = new BenchReport("fio");
        try
        {
            await using var disk = await LoopDisk.MountAsync(folder);
            disk.Group.Limit(limits, memory: null, []);
            foreach (var (kind, mode, isDirect) in Kinds)
            {
                // ":4k" makes fio skip 4 KiB after each request, so that the kernel cannot merge small requests.
                await ProveAsync(limits.Iops, "IOPS", 4096, "--bs=4k", $"--rw={mode}:4k");
                await ProveAsync(limits.Mbps, "MB/s", 1_000_000, "--bs=256k", $"--rw={mode}");

                async Task ProveAsync(int? limit, string unit, long unitBytes, params string[] pattern)
                {
                    if (limit is not { } most)
                    {
                        return;
                    }

                    long bytes = Seconds * most * unitBytes;
                    string output = await Programs.RunAsync(
                        "sh",
                        [
                            "-c", "echo $$ >\"$0\" && cd \"$1\" && shift && exec \"$@\"", disk.Group.Members, folder,
                            fio, $"--name={unitBytes}",
                            .. pattern, $"--size={2 * bytes}", $"--io_size={bytes}", $"--direct={isDirect}", "--ioengine=libaio",
                            "--iodepth=8", "--end_fsync=1", "--output-format=json",
                        ],
                        cancellation);
                    double reached = JsonElement.Parse(output).GetProperty("jobs")[0].GetProperty(mode).GetProperty("bw_bytes").GetDouble()
                        / unitBytes;
                    report.Add($"fio, {kind}, {unit}", unit, reached, most, "the limit", label: $"fio, {kind}");
                    if (reached > most * Tolerance)
                    {
                        throw new CliException(
                            $"This machine does not enforce the limit: fio's {kind} reached {reached:0} {unit} of {most}.");
                    }
                }
            }

            return report.Rows;
        }
        finally
        {
            Directory.Delete(folder);
        }
    }
}
