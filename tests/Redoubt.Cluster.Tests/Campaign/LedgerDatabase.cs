using Npgsql;
using Redoubt.Local.Clusters;

namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>The campaign's tables at one address: a tally for each client, and an entry for each of its last commits.</summary>
/// <param name="name">Who answers there, for messages.</param>
/// <param name="uri">The address.</param>
internal sealed class LedgerDatabase(string name, string uri)
{
    public const string Database = "campaign";
    public const int Clients = 3;

    /// <summary>An entry's text. Its length varies, so that rows move between pages.</summary>
    public const string Filler = "repeat(md5(token::text), 1 + (token % 40)::int)";

    public static readonly string Schema = $"""
        CREATE TABLE tallies (client int PRIMARY KEY, n bigint NOT NULL, token bigint NOT NULL, fence bigint NOT NULL);
        CREATE TABLE entries (client int, n bigint, token bigint NOT NULL, filler text NOT NULL, PRIMARY KEY (client, n));
        INSERT INTO tallies SELECT generate_series(0, {Clients - 1}), 0, 0, 0
        """;

    private const string Query = $"""
        SELECT n, ARRAY(SELECT CASE WHEN filler = {Filler} THEN token ELSE -token END FROM entries e WHERE e.client = t.client ORDER BY e.n)
        FROM tallies t ORDER BY client
        """;

    public string Name => name;

    /// <summary>Whether a fault explains an error. None explains a missing object, a violated key or a damaged page.</summary>
    public static bool IsOutage(NpgsqlException error) =>
        error is not PostgresException { SqlState: var code }
        || !(code[..2] is "0A" or "22" or "23" or "25" or "26" or "42" || code is "XX001" or "XX002");

    public async Task<NpgsqlConnection> OpenAsync()
    {
        var session = new NpgsqlConnection(
            new NpgsqlConnectionStringBuilder(LocalDatabase.Parse(uri).ToString()) { Database = Database, Timeout = 30 }.ConnectionString);
        try
        {
            await session.OpenAsync();
            return session;
        }
        catch
        {
            await session.DisposeAsync();
            throw;
        }
    }

    public async Task<Observation> ObserveAsync(NpgsqlConnection session)
    {
        await using var command = new NpgsqlCommand(Query, session);
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<(long Count, long[] Tokens)>();
        while (await reader.ReadAsync())
        {
            rows.Add((reader.GetInt64(0), reader.GetFieldValue<long[]>(1)));
        }

        return rows.Count == Clients
            ? new Observation(name, [.. rows.Select(row => row.Count)], [.. rows.Select(row => row.Tokens)])
            : throw new InvalidDataException($"{name} has {rows.Count} tallies");
    }

    /// <summary>Reads the tables as soon as it answers.</summary>
    public Task<Observation> ObserveAsync() => WhenAvailableAsync(ObserveAsync);

    /// <summary>Runs a statement that may be repeated, as soon as it answers; the result is the first value as text.</summary>
    public Task<string> SqlAsync(string sql) => WhenAvailableAsync(async session =>
    {
        await using var command = new NpgsqlCommand(sql, session);
        return $"{await command.ExecuteScalarAsync()}";
    });

    private async Task<T> WhenAvailableAsync<T>(Func<NpgsqlConnection, Task<T>> work)
        where T : class
    {
        Exception? outage = null;
        return (await Wait.ForAsync(
            $"{name} to answer", TryAsync, result => result is not null, describe: () => Task.FromResult($"{outage?.Message}")))!;

        async Task<T?> TryAsync()
        {
            try
            {
                await using var session = await OpenAsync();
                return await work(session);
            }
            catch (NpgsqlException e) when (IsOutage(e))
            {
                outage = e;
                return null;
            }
        }
    }
}
