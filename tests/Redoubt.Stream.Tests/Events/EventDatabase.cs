using System.Globalization;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Sinks;
using Redoubt.Streaming.Tables;

namespace Redoubt.Streaming.Tests.Events;

/// <summary>A database of its own, with a slot and a publication of all tables. The encoder cannot read its default styles.</summary>
internal sealed class EventDatabase : IAsyncDisposable
{
    public const ulong Pin = 0x1_0000_0000;

    private static readonly string[] AwkwardDefaults =
    [
        "DateStyle = 'German'", "IntervalStyle = 'sql_standard'", "TimeZone = 'Asia/Kathmandu'", "extra_float_digits = -3",
        "bytea_output = 'escape'", "quote_all_identifiers = on",
    ];

    private readonly string _name;
    private readonly NpgsqlConnection _writer;
    private readonly NpgsqlConnection _reader;
    private TableCatalog _catalog = new();

    private EventDatabase(string name, string connectionString)
    {
        var options = SessionSettings.Values.Select(s => $"-c {s.Name}={s.Value.Replace(" ", "\\ ", StringComparison.Ordinal)}");
        var reader = new NpgsqlConnectionStringBuilder(connectionString)
        {
            Options = string.Join(' ', options),
            ClientEncoding = "UTF8",
            ["Server Compatibility Mode"] = "NoTypeLoading",
        };
        (_name, _writer, _reader) = (name, new NpgsqlConnection(connectionString), new NpgsqlConnection(reader.ConnectionString));
        Stream = new StreamDefinition { Name = "test", Id = Guid.Empty, Database = "shop", TopicPrefix = "p", IncludeSchema = true };
    }

    public StreamDefinition Stream { get; set; }

    /// <summary>What <see cref="ChangesAsync"/> last read.</summary>
    public List<(ulong Lsn, byte[] Bytes)> Messages { get; } = [];

    public static async Task<EventDatabase> CreateAsync(EventServers servers, int major = 17, string encoding = "UTF8")
    {
        var server = await servers.GetAsync(major);
        string name = $"d{Guid.NewGuid():N}";
        await server.ExecuteAsync($"create database {name} template template0 encoding '{encoding}' strategy file_copy", default);
        await server.ExecuteAsync(string.Concat(AwkwardDefaults.Select(setting => $"alter database {name} set {setting};")), default);
        var database = new EventDatabase(name, server.ConnectionString(name));
        await database._writer.OpenAsync();
        await database._reader.OpenAsync();
        await database.RunAsync($"create publication p for all tables{(major < 18 ? "" : " with (publish_generated_columns = stored)")}");
        await database.RunAsync($"select pg_create_logical_replication_slot('{name}', 'pgoutput')::text");
        return database;
    }

    /// <summary>Runs statements in one transaction, and returns the first value.</summary>
    public Task<object?> RunAsync(string sql) => ScalarAsync(_writer, sql);

    /// <summary>Forgets what was learned about tables and types, as a restart of the stream does.</summary>
    public void Restart() => _catalog = new TableCatalog();

    public async Task<TableShape?> DescribeAsync(uint relation) => await new TableCatalog().DescribeAsync(_reader, relation, default);

    public async Task<TableShape> DescribeAsync(string table) =>
        (await DescribeAsync((uint)(await RunAsync($"select '{table}'::regclass::oid"))!))!;

    /// <summary>Of the one table in the publication that has the stream's name.</summary>
    public async Task<(string? Stamp, TableLayout Layout)> LayoutAsync() =>
        (await Layouts.StampAsync(_reader, default), (await Layouts.ReadAsync(_reader, Stream, default)).Values.Single());

    public async Task<byte[]> CopyAsync(TableShape table, long firstBlock = 0, long? endBlock = null)
    {
        using var text = (StreamReader)await _reader.BeginTextExportAsync(table.CopyCommand(firstBlock, endBlock));
        using var bytes = new MemoryStream();
        await text.BaseStream.CopyToAsync(bytes);
        return bytes.ToArray();
    }

    public async Task<List<SeenEvent>> SnapshotAsync(string table, long firstBlock = 0, long? endBlock = null)
    {
        var shape = await DescribeAsync(table);
        byte[] rows = (await new Transcoder(_reader).TextAsync(await CopyAsync(shape, firstBlock, endBlock), default)).ToArray();
        var (encoder, batch) = (new EventEncoder(), new EventBatch());
        encoder.BeginSnapshot(Pin, 1_700_000_000_123_456);
        Assert.Equal(rows.Length, encoder.WriteRows(new TableEncoder(Stream, shape), rows, batch));
        return SeenEvent.AllOf(batch);
    }

    /// <summary>The events of all commits since the last call. They are decoded only now, so the catalog is newer than they are.</summary>
    public async Task<List<SeenEvent>> ChangesAsync()
    {
        await ReadMessagesAsync();
        var (encoder, batch, tables, change) = (new EventEncoder(), new EventBatch(), new Dictionary<uint, TableEncoder>(), 0);
        foreach (var (lsn, message) in Messages)
        {
            switch (PgOutput.KindOf(message))
            {
                case PgOutputKind.Begin:
                    encoder.Begin(BeginMessage.Parse(message));
                    change = 0;
                    break;
                case PgOutputKind.Commit:
                    Assert.Equal(lsn, CommitMessage.Parse(message).EndLsn);
                    break;
                case PgOutputKind.Type:
                    _catalog.Learn(TypeMessage.Parse(message));
                    break;
                case PgOutputKind.Relation:
                    var shape = await _catalog.DescribeAsync(_reader, RelationMessage.Parse(message), default);
                    tables[shape.Id] = new TableEncoder(Stream, shape);
                    break;
                case PgOutputKind.Truncate:
                    Array.ForEach(PgOutput.TruncatedRelations(message), table => encoder.WriteTruncate(tables[table], lsn, change, batch));
                    change++;
                    break;
                default:
                    encoder.WriteChange(tables[PgOutput.RelationOf(message)], message, lsn, change++, batch);
                    break;
            }
        }

        return SeenEvent.AllOf(batch);
    }

    /// <summary>Runs statements, and returns the <see cref="SeenEvent.Summary"/> of each event since the last look.</summary>
    public async Task<string[]> SummariesAsync(string sql)
    {
        await RunAsync(sql);
        return [.. (await ChangesAsync()).Select(seen => seen.Summary)];
    }

    public async ValueTask DisposeAsync()
    {
        await _writer.DisposeAsync();
        await ScalarAsync(_reader, $"select pg_drop_replication_slot('{_name}')::text");
        await _reader.DisposeAsync();
    }

    private static async Task<object?> ScalarAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    private async Task ReadMessagesAsync()
    {
        Messages.Clear();
        await ScalarAsync(_reader, $"set client_encoding = '{Transcoder.Raw}'");
        string changes = $"pg_logical_slot_get_binary_changes('{_name}', null, null, 'proto_version', '1', 'publication_names', 'p')";
        await using var command = new NpgsqlCommand($"select (lsn - '0/0')::text, data from {changes}", _reader);
        await using var rows = await command.ExecuteReaderAsync();
        while (await rows.ReadAsync())
        {
            Messages.Add((ulong.Parse(rows.GetString(0), CultureInfo.InvariantCulture), (byte[])rows[1]));
        }

        await rows.CloseAsync();
        await ScalarAsync(_reader, "reset client_encoding");
        var transcoder = new Transcoder(_reader);
        for (int i = 0; i < Messages.Count; i++)
        {
            Messages[i] = (Messages[i].Lsn, (await transcoder.MessageAsync(Messages[i].Bytes, default)).ToArray());
        }
    }
}
