using Npgsql;
using Redoubt.History.Scripts;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>The undo's session in the present database, which holds its temporary tables.</summary>
internal sealed class Workspace(Func<CancellationToken, Task<Database>> target) : IAsyncDisposable
{
    private const int FewTables = 100;

    private NpgsqlConnection? _session;
    private int _stages;

    public NpgsqlConnection Session => _session ?? throw new InvalidOperationException("No row was staged.");

    public Definitions Definitions { get; } = new();

    /// <summary>The tables that <see cref="AddAsync"/> was asked for, by OID; null for one that is gone.</summary>
    public Dictionary<uint, TargetTable?> Tables { get; } = [];

    /// <summary>Reads the tables that it does not know yet. The first call connects.</summary>
    public async Task AddAsync(IEnumerable<uint> tables, CancellationToken cancellation)
    {
        if (_session is null)
        {
            _session = await (await target(cancellation)).OpenAsync(cancellation);
            await _session.ExecuteAsync(
                string.Concat(ChangeScript.Settings.Select(setting => $"SET {setting.Name} = '{setting.Value}';"))
                + $"SET idle_in_transaction_session_timeout = '60s'; {Conflicts.Create}; {RowVersions.Create}",
                cancellation);
        }

        if (tables.Except(Tables.Keys).ToList() is [_, ..] unknown)
        {
            // The checksum is read before the definitions, so that DDL between the two reads makes the checksum's guard fail.
            await Definitions.AddAsync(_session, unknown, cancellation);
            var found = await LookUpAsync(unknown.Count, () => TargetTable.ReadAsync(_session, unknown, cancellation), cancellation);
            unknown.ForEach(oid => Tables[oid] = found.GetValueOrDefault(oid));
        }
    }

    /// <summary>Reads the definitions of some tables. For a few, other joins than nested loops would read whole catalogs.</summary>
    public async Task<T> LookUpAsync<T>(int tables, Func<Task<T>> read, CancellationToken cancellation)
    {
        bool areMany = tables > FewTables;
        await Session.ExecuteAsync($"SET enable_mergejoin = {areMany}; SET enable_hashjoin = {areMany}", cancellation);
        var found = await read();
        await Session.ExecuteAsync("RESET enable_mergejoin; RESET enable_hashjoin", cancellation);
        return found;
    }

    public TableChanges NewStage(TargetTable table) => new(table, ++_stages, isKeyed: true);

    /// <summary>Runs statements that join temporary tables, for which the planner has no statistics.</summary>
    /// <returns>The number of rows that they wrote.</returns>
    public async Task<int> JoinAsync(string sql, CancellationToken cancellation)
    {
        await using var command = Session.Command($"SET enable_nestloop = off; {sql};\nSET enable_nestloop = on");
        return await command.ExecuteNonQueryAsync(cancellation);
    }

    public ValueTask DisposeAsync() => _session?.DisposeAsync() ?? ValueTask.CompletedTask;
}
