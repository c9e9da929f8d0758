namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>A table that a branch loads once. It spans both shards, and does not compress.</summary>
internal sealed record BulkTable(string Name, int Megabytes)
{
    private const string Value = "(SELECT string_agg(sha512(int4send(i * 16 + k)), '') FROM generate_series(0, 15) k)";

    private int Rows => Megabytes * 1024;

    /// <summary>The lock makes a repeat wait for an attempt whose connection was lost.</summary>
    public Task LoadAsync(LedgerDatabase database) => database.SqlAsync($"""
        DO $$ BEGIN
            PERFORM pg_advisory_xact_lock(1);
            CREATE TABLE IF NOT EXISTS {Name} AS SELECT i, {Value} v FROM generate_series(1, {Rows}) i;
        END $$
        """);

    public async Task CheckAsync(LedgerDatabase database)
    {
        string right = await database.SqlAsync($"SELECT count(DISTINCT i) FROM {Name} WHERE v = {Value}");
        if (right != $"{Rows}")
        {
            throw new InvalidDataException($"{database.Name} has {right} of the {Rows} rows of {Name}");
        }
    }
}
