using System.Globalization;
using Npgsql;
using Redoubt.Control.Postgres;
using Redoubt.Streaming.Events;
using Redoubt.Wal;

namespace Redoubt.Streaming.Postgres;

/// <summary>Opens and queries the stream's own sessions, on the primary and on the reader.</summary>
internal static class Sessions
{
    /// <summary>
    /// Startup settings, which override those of the configuration, the database and the role. Snapshots and decoding get the same
    /// settings, so that both print a value in the same way.
    /// </summary>
    private static readonly (string Name, string Value)[] Settings =
    [
        .. SessionSettings.Values,
        .. NeutralSession.Settings,
        ("temp_file_limit", "-1"),
        ("jit", "off"),
        ("client_min_messages", "error"),

        // Nearly the maximum. With 0, a walsender looks for replies after each message that it sends (WalSndWriteData).
        ("wal_sender_timeout", "24d"),

        // A statement that waits must not outlive a killed stream.
        ("client_connection_check_interval", "1000"),
    ];

    /// <summary>The parts of a connection string that do not depend on the server.</summary>
    public static NpgsqlConnectionStringBuilder For(string user, string database, params (string Name, string Value)[] more) => new()
    {
        Username = user,
        Database = database,
        Pooling = false,
        Timeout = 30,
        CommandTimeout = 0,
        CancellationTimeout = -1,
        ApplicationName = "redoubt stream",
        ClientEncoding = "UTF8",
        GssEncryptionMode = GssEncryptionMode.Disable,
        Options = NeutralSession.Options(Settings.Concat(more), user),
        ["Server Compatibility Mode"] = "NoTypeLoading",
    };

    public static async Task<NpgsqlConnection> OpenAsync(NpgsqlConnectionStringBuilder server, CancellationToken cancellation)
    {
        var connection = new NpgsqlConnection(server.ConnectionString);
        return await connection.SetUpAsync(() => connection.OpenAsync(cancellation));
    }

    /// <summary>
    /// Runs one statement, whose columns are text, numbers or booleans, and returns its rows as PostgreSQL would print them.
    /// It must select users' names with <see cref="Transcoder.Name"/>.
    /// </summary>
    public static async Task<List<string?[]>> QueryAsync(this NpgsqlConnection connection, string sql, CancellationToken cancellation)
    {
        // Npgsql sends the statement of a batch as it is. In a plain command it would look for placeholders, even inside users' names.
        await using var batch = new NpgsqlBatch(connection) { BatchCommands = { new NpgsqlBatchCommand(sql) } };
        await using var reader = await batch.ExecuteReaderAsync(cancellation);
        return (await new Transcoder(connection).RowsAsync(reader, cancellation)).ConvertAll(row => Array.ConvertAll(row, TextOf));
    }

    /// <summary>The first value of the first row; null without one.</summary>
    public static async Task<string?> ValueAsync(this NpgsqlConnection connection, string sql, CancellationToken cancellation) =>
        (await connection.QueryAsync(sql, cancellation)).FirstOrDefault()?.FirstOrDefault();

    /// <summary>The value of an expression of type <c>pg_lsn</c>; invalid for null.</summary>
    public static async Task<Lsn> LsnAsync(this NpgsqlConnection connection, string expression, CancellationToken cancellation) =>
        await connection.ValueAsync($"SELECT ({expression})::text", cancellation) is { } text ? Lsn.Parse(text) : Lsn.Invalid;

    private static string? TextOf(object value) => value switch
    {
        DBNull => null,
        bool truth => truth ? "t" : "f",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };
}
