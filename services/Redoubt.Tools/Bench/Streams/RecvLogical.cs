using System.Diagnostics;
using Npgsql;
using Redoubt.Local.Toolchain;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Streams;

/// <summary>The baseline: <c>pg_recvlogical</c> with <c>pgoutput</c> on the primary, writing to <c>/dev/null</c>.</summary>
internal sealed class RecvLogical : IDisposable
{
    public const string Program = "pg_recvlogical";
    public const string Name = "pg_recvlogical with pgoutput, to /dev/null";
    private const string Publication = "baseline";
    private readonly Process _process;
    private readonly Task<string> _errors;

    public RecvLogical(BenchCluster cluster, string slot)
    {
        var primary = new NpgsqlConnectionStringBuilder(cluster.ConnectionString);
        string[] arguments =
        [
            "--dbname", $"host={primary.Host} port={primary.Port} user={primary.Username} dbname={primary.Database} sslmode=disable",
            "--slot", slot, "--start", "--no-loop", "--file", "/dev/null",
            "--option", "proto_version=1", "--option", $"publication_names={Publication}",
        ];
        var start = new ProcessStartInfo(PostgresBinaries.RequireClient(Program, cluster.Status.Postgres), arguments);
        start.RedirectStandardError = true;
        _process = Process.Start(start) ?? throw new CliException($"{Program} did not start.");
        _errors = _process.StandardError.ReadToEndAsync();
    }

    /// <summary>Creates the publication of all tables that the baseline reads.</summary>
    public static Task PublishAsync(BenchCluster cluster, CancellationToken cancellation) =>
        BenchSql.ExecuteAsync(cluster.ConnectionString, $"CREATE PUBLICATION {Publication} FOR ALL TABLES", cancellation);

    /// <summary>Creates a slot at the end of the WAL.</summary>
    public static Task CreateSlotAsync(BenchCluster cluster, string slot, CancellationToken cancellation) =>
        BenchSql.ExecuteAsync(cluster.ConnectionString, $"SELECT pg_create_logical_replication_slot('{slot}', 'pgoutput')", cancellation);

    /// <summary>The bytes that the program writes for all that a slot holds: each message and a newline.</summary>
    /// <exception cref="CliException">The slot does not hold this many inserts.</exception>
    public static async Task<long> OutputBytesAsync(BenchCluster cluster, string slot, long inserts, CancellationToken cancellation)
    {
        long[] held = await BenchSql.QueryAsync<long[]>(
            cluster.ConnectionString,
            "SELECT ARRAY[count(*) FILTER (WHERE get_byte(data, 0) = ascii('I')), coalesce(sum(length(data) + 1), 0)] "
                + $"FROM pg_logical_slot_peek_binary_changes('{slot}', NULL, NULL, "
                + $"'proto_version', '1', 'publication_names', '{Publication}')",
            cancellation);
        return held[0] == inserts ? held[1]
            : throw new CliException($"The baseline's slot holds {held[0]} inserts for {inserts} rows", "report this as a bug.");
    }

    /// <summary>What it has written to its file, by the kernel's count, which leaves out <c>send</c>.</summary>
    /// <exception cref="CliException">It has ended, or the kernel does not count.</exception>
    public long WrittenBytes() => ProcFile.TryRead($"/proc/{_process.Id}/io") is { } text && !_process.HasExited
        ? ProcFile.Number(text, "wchar")
        : throw new CliException(_process.WaitForExit(TimeSpan.FromSeconds(1))
            ? $"{Program} failed: {_errors.GetAwaiter().GetResult().Split('\n')[0]}"
            : "This kernel has no /proc/PID/io, which the benchmark needs; run it on another machine.");

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
