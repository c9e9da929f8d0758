using Npgsql;
using Redoubt.Migration.Fencing;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>An application that writes to whichever of two servers takes writes, and remembers what was acknowledged.</summary>
internal sealed class MovingWriter : IAsyncDisposable
{
    public const string Table = "CREATE TABLE ledger (id bigserial PRIMARY KEY, token uuid NOT NULL)";

    private readonly List<Guid> _acknowledged = [];
    private readonly Task _writing;
    private volatile bool _stop;

    /// <param name="servers">Their connection strings.</param>
    /// <param name="more">Further statements of each transaction.</param>
    public MovingWriter(Func<string>[] servers, string more = "") => _writing = Task.Run(async () =>
    {
        for (int turn = 0; !_stop; turn++)
        {
            try
            {
                await using var session = new NpgsqlConnection(servers[turn % servers.Length]());
                await session.OpenAsync();
                for (; !_stop; await Task.Delay(10))
                {
                    var token = Guid.NewGuid();
                    await using var command = new NpgsqlCommand($"INSERT INTO ledger (token) VALUES ('{token}'); {more}", session);
                    await command.ExecuteNonQueryAsync();
                    _acknowledged.Add(token);
                }
            }
            catch (NpgsqlException e) when (e is not PostgresException { SqlState: ['2', '3', ..] })
            {
                await Task.Delay(30);
            }
        }
    });

    /// <summary>Returns after a further commit.</summary>
    public Task AdvancesAsync()
    {
        int before = _acknowledged.Count;
        return Wait.UntilAsync("a commit", () => _writing.IsFaulted ? throw _writing.Exception : _acknowledged.Count > before + 1);
    }

    /// <summary>Stops, and fails unless the server has every acknowledged row once.</summary>
    public async Task AssertAllInAsync(string connectionString)
    {
        await DisposeAsync();
        await using var session = new NpgsqlConnection($"{connectionString};Options={LoginFence.Pass}");
        await session.OpenAsync();
        await using var command = new NpgsqlCommand("SELECT array_agg(token) FROM ledger", session);
        var tokens = (Guid[])(await command.ExecuteScalarAsync())!;
        Assert.NotEmpty(_acknowledged);
        Assert.Empty(_acknowledged.Except(tokens));
        Assert.Equal(tokens.Length, tokens.Distinct().Count());
    }

    public async ValueTask DisposeAsync()
    {
        _stop = true;
        await _writing;
    }
}
