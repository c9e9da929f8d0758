using System.Text;
using Npgsql;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>
/// The two sessions of a recovery: one in the past state, and one in the live database. A SQL_ASCII database may have any bytes in its
/// names and definitions, so there each character of a string stands for one byte.
/// </summary>
internal sealed class Sessions(Database pastDatabase, NpgsqlConnection past, NpgsqlConnection live, bool isBytes) : IAsyncDisposable
{
    public Database PastDatabase => pastDatabase;

    /// <summary>The session in the past state. That state is thrown away afterwards, so it may be changed.</summary>
    public NpgsqlConnection Past => past;

    public NpgsqlConnection Live => live;

    /// <summary>Each character of a string stands for one byte.</summary>
    public bool IsBytes => isBytes;

    public static async Task<Sessions> OpenAsync(Database past, Database live, CancellationToken cancellation)
    {
        var earlier = await past.OpenAsync(cancellation);
        try
        {
            // The database's name is sent in the session's encoding too, so Npgsql can use Latin-1 only if that name is ASCII.
            bool isBytes = earlier.PostgresParameters["server_encoding"] == "SQL_ASCII" && Ascii.IsValid(past.Name + live.Name);
            if (isBytes)
            {
                await earlier.DisposeAsync();
                earlier = await AsBytes(past).OpenAsync(cancellation);
            }

            return new Sessions(past, earlier, await (isBytes ? AsBytes(live) : live).OpenAsync(cancellation), isBytes);
        }
        catch
        {
            await earlier.DisposeAsync();
            throw;
        }
    }

    /// <summary>Converts a user's text to the form that these sessions take.</summary>
    public string FromUser(string text) => IsBytes ? Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text)) : text;

    /// <summary>Converts a text from these sessions to the form that a user can read.</summary>
    public string ToUser(string text) => IsBytes ? Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(text)) : text;

    /// <summary>Rolls back what the live session has not committed.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await Live.DisposeAsync();
        }
        finally
        {
            await Past.DisposeAsync();
        }
    }

    /// <summary>Other sessions queue behind a request for a lock, so the wait is short. A killed client's backend ends soon.</summary>
    public Task ConfigureAsync(CancellationToken cancellation) => Live.ExecuteAsync(
        """
        SET lock_timeout = '10s'; SET client_connection_check_interval = '1s'; SET check_function_bodies = off;
        SET default_tablespace = ''; SET session_replication_role = origin
        """,
        cancellation);

    private static Database AsBytes(Database database) =>
        database with { ConnectionString = $"{database.ConnectionString};Encoding=latin1;Client Encoding=SQL_ASCII" };
}
