using Npgsql;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>
/// A client that commits. Its statement is prepared and reads a setting, so a session that moves must keep both. Each new session
/// first raises the client's fence: after that no statement of an earlier session can commit, and the tally tells whether the last did.
/// </summary>
internal sealed class LedgerWriter(LedgerDatabase database, Ledger ledger, int client) : IAsyncDisposable
{
    private const string Fence = "UPDATE tallies SET fence = $2 WHERE client = $1 AND fence < $2 RETURNING n, token";

    private static readonly string Append = $"""
        WITH tally AS (
            UPDATE tallies SET n = n + 1, token = $1 WHERE client = current_setting('campaign.client')::int AND fence = $2 RETURNING *),
        oldest AS (DELETE FROM entries e USING tally t WHERE e.client = t.client AND e.n = t.n - {Ledger.Window})
        INSERT INTO entries SELECT client, n, token, {LedgerDatabase.Filler} FROM tally RETURNING n
        """;

    /// <summary>Tokens and fences: each is greater than all before it, also than those that a branch inherits.</summary>
    private static long _lastNumber;

    private NpgsqlConnection? _session;
    private NpgsqlCommand? _append;
    private (long Token, long[] After, NpgsqlException Error)? _failed;

    /// <summary>The last error, for messages.</summary>
    public string? Outage { get; private set; }

    private long Count => ledger.Acknowledged[client];

    /// <summary>Commits once, unless there is an outage.</summary>
    public async Task<bool> TryCommitAsync()
    {
        if (!await TryConnectAsync())
        {
            return false;
        }

        var (token, after) = (Interlocked.Increment(ref _lastNumber), ledger.Acknowledged);
        try
        {
            _append!.Parameters[0].Value = token;
            object? number = await _append.ExecuteScalarAsync();
            if (number as long? != Count + 1)
            {
                throw new InvalidDataException($"{database.Name} took commit {Count + 1} of client {client} for '{number}'");
            }

            ledger.Commit(client, token, after);
            return true;
        }
        catch (NpgsqlException e) when (LedgerDatabase.IsOutage(e))
        {
            (_failed, Outage) = ((token, after, e), e.Message);
            await DisposeAsync();
            return false;
        }
    }

    /// <summary>Waits until none of its commits is in doubt.</summary>
    public Task SettleAsync() =>
        Wait.UntilAsync($"{database.Name} to take client {client}", TryConnectAsync, describe: () => Task.FromResult($"{Outage}"));

    public async ValueTask DisposeAsync()
    {
        await (_append?.DisposeAsync() ?? default);
        await (_session?.DisposeAsync() ?? default);
        (_append, _session) = (null, null);
    }

    private async Task<bool> TryConnectAsync()
    {
        if (_session is not null)
        {
            return true;
        }

        try
        {
            _session = await database.OpenAsync();
            long fence = Interlocked.Increment(ref _lastNumber);
            await RaiseAsync(fence);
            await using var setting = new NpgsqlCommand($"SET campaign.client = {client}", _session);
            await setting.ExecuteNonQueryAsync();
            _append = new NpgsqlCommand(Append, _session) { Parameters = { new() { Value = 0L }, new() { Value = fence } } };
            await _append.PrepareAsync();
            return true;
        }
        catch (NpgsqlException e) when (LedgerDatabase.IsOutage(e))
        {
            Outage = e.Message;
            await DisposeAsync();
            return false;
        }
    }

    private async Task RaiseAsync(long fence)
    {
        await using var command = new NpgsqlCommand(Fence, _session) { Parameters = { new() { Value = client }, new() { Value = fence } } };
        long count, token;
        await using (var reader = await command.ExecuteReaderAsync())
        {
            (count, token) = await reader.ReadAsync() ? (reader.GetInt64(0), reader.GetInt64(1)) : (-1, 0);
        }

        if (_failed is { } failed && token == failed.Token)
        {
            // Only a lost connection, and the errors of that class, leave the outcome open.
            if (failed.Error is PostgresException { SqlState: not ['0', '8', ..] })
            {
                throw new InvalidDataException($"{database.Name} answered '{failed.Error.Message}' to client {client}, and committed");
            }

            ledger.Commit(client, token, failed.After);
        }

        _failed = null;
        if (count != Count)
        {
            throw new InvalidDataException($"{database.Name} has {count} commits of client {client}, who has made {Count}");
        }
    }
}
