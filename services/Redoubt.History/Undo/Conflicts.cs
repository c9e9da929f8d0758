using Npgsql;
using Redoubt.History.Scripts;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>Collects the rows that cannot be undone. They move from their stages to a temporary table, so no statement sees them.</summary>
internal sealed class Conflicts(NpgsqlConnection connection)
{
    /// <summary>Has <c>stage</c> (<see cref="TableChanges.Number"/>), a stage's columns, and <c>reason</c>.</summary>
    public const string Table = "pg_temp.redoubt_conflicts";

    public const string Create =
        $"CREATE TEMPORARY TABLE {Table} (stage int, n bigint, action text, tid tid, present text[], wanted text[], reason text)";

    public long Count { get; private set; }

    /// <summary>Moves the rows that fail a check here. Its condition may use <paramref name="arguments"/>.</summary>
    public async Task AddAsync(Check check, CancellationToken cancellation, params object[] arguments)
    {
        await using var command = connection.Command(
            $"WITH moved AS (DELETE FROM {check.Changes.Stage} s WHERE {check.Condition} RETURNING n, action, tid, present, wanted) "
            + $"INSERT INTO {Table} SELECT {check.Changes.Number}, *, {Rows.SqlText.Literal(check.Reason)} FROM moved",
            arguments);
        Count += await command.ExecuteNonQueryAsync(cancellation);
    }

    public Task AddAsync(TableChanges changes, long[] numbers, string reason, CancellationToken cancellation) =>
        AddAsync(new Check(changes, "s.n IN (SELECT unnest($1))", reason), cancellation, numbers);
}
