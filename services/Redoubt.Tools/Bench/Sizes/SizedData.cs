using NpgsqlTypes;
using static Redoubt.Tools.Bench.History.HistoryBench;

namespace Redoubt.Tools.Bench.Sizes;

/// <summary>The tables of <c>bench size</c>.</summary>
internal sealed class SizedData(BenchRun run, string server) : Measurement(run)
{
    public const int PagesPerMiB = 128;

    /// <summary>The rows of <c>dense</c> per MiB, at seven rows per page.</summary>
    public const int DenseRows = 7 * PagesPerMiB;
    private const int DenseRowBytes = 1100, TablesInSchema = 100, MiBInStatement = 1024;

    /// <summary>Refuses sizes that the disk cannot hold, as pages, WAL, archive and a restore.</summary>
    public static void RequireSpace(BenchOptions options, int sparseMiB, int denseMiB, int tables = 0) =>
        RequireFree(((options.Copies + 1L) * ((sparseMiB / 8) + (2L * denseMiB) + (tables / 20))) + (2 * CacheMiB), "the sizes");

    public Task RunAsync(string sql) => ExecuteAsync(server, sql);

    /// <summary>Creates the table <c>sparse</c>, in which every row is alone in its page.</summary>
    public async Task CreateSparseAsync(int mib)
    {
        await RunAsync("CREATE TABLE sparse (id serial PRIMARY KEY, n int DEFAULT 0, note text) "
            + "WITH (fillfactor = 10, autovacuum_enabled = off)");
        for (int done = 0; done < mib; done += MiBInStatement)
        {
            await AppendAsync(Math.Min(MiBInStatement, mib - done) * PagesPerMiB);
        }
    }

    /// <summary>Appends this many pages to <c>sparse</c>.</summary>
    public Task AppendAsync(int pages) => RunAsync($"INSERT INTO sparse (note) SELECT repeat('x', 400) FROM generate_series(1, {pages})");

    /// <summary>Creates <c>dense</c>, whose pages are full and do not compress.</summary>
    public async Task CreateDenseAsync(int mib)
    {
        await RunAsync("CREATE TABLE dense (id int PRIMARY KEY, noise bytea) WITH (autovacuum_enabled = off)");
        await using var connection = await BenchSql.ConnectAsync(server, Cancellation);
        await using var copy = await connection.BeginBinaryImportAsync("COPY dense FROM STDIN (FORMAT BINARY)", Cancellation);
        var noise = new byte[DenseRowBytes];
        for (int id = 0; id < mib * DenseRows; id++)
        {
            Random.Shared.NextBytes(noise);
            await copy.StartRowAsync(Cancellation);
            await copy.WriteAsync(id, NpgsqlDbType.Integer, Cancellation);
            await copy.WriteAsync(noise, NpgsqlDbType.Bytea, Cancellation);
        }

        await copy.CompleteAsync(Cancellation);
    }

    /// <summary>Creates this many empty tables, in one schema for every 100 tables.</summary>
    public async Task CreateTenantsAsync(int tables)
    {
        foreach (var (tenant, numbers) in Enumerable.Range(0, tables).Chunk(TablesInSchema).Index())
        {
            await RunAsync($"CREATE SCHEMA tenant{tenant}; "
                + string.Concat(numbers.Select(n => $"CREATE TABLE tenant{tenant}.t{n} (id serial PRIMARY KEY, note text); ")));
        }

        // Otherwise autovacuum would work on the catalogs during the measurements.
        await RunAsync("VACUUM (ANALYZE) pg_class, pg_attribute, pg_type, pg_depend, pg_index, pg_constraint, pg_attrdef, pg_sequence");
    }
}
