using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Events.Values;
using Redoubt.Streaming.Sinks;

namespace Redoubt.Streaming.Tests.Events;

/// <summary>Feeds the parsers PostgreSQL's own bytes: often, cut short, and damaged. <c>REDOUBT_SEED</c> repeats a run.</summary>
public sealed class RobustnessTests(EventServers servers, ITestOutputHelper output)
{
    private const string Rows = """
        create domain n as int;
        create table t (id n primary key, t text, d numeric(12,2), v numeric, s timestamp, z timestamptz,
                        b bytea, f float8, a text[], j jsonb);
        insert into t values (1, e'a\n"é', 12.5, 1e30, '2020-01-02 03:04:05.6', now(), '\x01ff', 1.5, '{a,"b\\"}', '{"a": 1}');
        insert into t (id) values (2);
        update t set id = id + 2;
        delete from t where id = 4
        """;

    private static readonly int Rounds = Tier.IsSoak ? 20_000 : 200;

    private static ReadOnlySpan<byte> Telling => "\0\t\n\\\"{},:-+. 019eNtnuKO"u8;

    [Fact]
    public async Task A_damaged_message_or_row_gives_valid_events_or_a_named_error()
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        database.Stream = database.Stream with { IncludeSchema = false };
        await database.RunAsync(Rows);
        var table = new TableEncoder(database.Stream, await database.DescribeAsync("t"));
        byte[] rows = await database.CopyAsync(table.Table);
        await database.SummariesAsync("truncate t");
        var (encoder, batch, random) = (new EventEncoder(), new EventBatch(), NewRandom());
        encoder.BeginSnapshot(1, 0);
        Assert.Equal("BCDIRTUY", string.Concat(database.Messages.Select(m => (char)m.Bytes[0]).Distinct().Order()));

        foreach (var (_, message) in database.Messages)
        {
            Assert.All(Enumerable.Range(0, message.Length), length => Assert.False(Survives(() => Parse(message[..length]))));
            Assert.False(Survives(() => Parse([.. message, 0])));
            Assert.True(Survives(() => Parse(message)));
            for (int round = 0; round < Rounds; round++)
            {
                Survives(() => Parse(Damage(message, random)));
            }
        }

        var outcomes = Enumerable.Range(0, 10 * Rounds).Select(_ => Survives(() => encoder.WriteRows(table, Damage(rows, random), batch)));
        Assert.Equal([false, true], outcomes.Distinct().Order());

        bool Survives(Action parse)
        {
            batch.Clear();
            var error = Record.Exception(parse);
            Assert.True(error is null or InvalidDataException, error?.ToString());
            Assert.Equal(batch.Bytes.WrittenCount, SeenEvent.AllOf(batch).Sum(e => Encoding.UTF8.GetByteCount(e.Key + e.Value)));
            return error is null;
        }

        object Parse(byte[] message)
        {
            switch (PgOutput.KindOf(message))
            {
                case PgOutputKind.Begin:
                    return BeginMessage.Parse(message);
                case PgOutputKind.Commit:
                    return CommitMessage.Parse(message);
                case PgOutputKind.Type:
                    return TypeMessage.Parse(message);
                case PgOutputKind.Relation:
                    return RelationMessage.Parse(message);
                case PgOutputKind.Truncate:
                    return PgOutput.TruncatedRelations(message);
                default:
                    encoder.WriteChange(table, message, 1, 0, batch);
                    return batch;
            }
        }
    }

    [Fact]
    public async Task A_damaged_value_of_any_type_gives_valid_JSON()
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        await database.RunAsync(TypeCases.CreateTable());
        var table = await database.DescribeAsync("t");
        var (json, random, fields) = (new ByteBuffer(), NewRandom(), new Field[table.Columns.Count]);
        foreach (string row in Encoding.UTF8.GetString(await database.CopyAsync(table)).Split('\n')[..^1])
        {
            ReadOnlySpan<byte> line = Encoding.UTF8.GetBytes(row);
            CopyText.TakeRowId(ref line);
            byte[] data = CopyText.Split(line, fields, new ByteBuffer()).ToArray();
            foreach (var (column, field) in table.Columns.Zip(fields).Where(pair => !pair.Second.IsNull))
            {
                for (int round = 0; round < Rounds; round++)
                {
                    json.Clear();
                    ValueWriter.Write(json, column.Type, Damage(data[field.Offset..(field.Offset + field.Length)], random));
                    Assert.True(Utf8.IsValid(json.Written));
                    Assert.NotEqual(JsonValueKind.Null, JsonElement.Parse(json.Written).ValueKind);
                }
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rows_of_common_types_allocate_nothing(bool includeSchema)
    {
        await using var database = await EventDatabase.CreateAsync(servers);
        await database.SummariesAsync(Rows);
        var table = new TableEncoder(database.Stream with { IncludeSchema = includeSchema }, await database.DescribeAsync("t"));
        byte[] rows = await database.CopyAsync(table.Table);
        byte[][] changes = [.. database.Messages.Select(m => m.Bytes).Where(bytes => bytes[0] is (byte)'I' or (byte)'U' or (byte)'D')];
        var (encoder, batch) = (new EventEncoder(), new EventBatch());

        // The first rounds grow the buffers, and code that is not optimized yet may box.
        Wait.Until("a round that allocates nothing", () => Enumerable.Range(0, 100).Any(_ => AllocatedByRound() == 0));
        Assert.Equal(11, batch.Count);

        long AllocatedByRound()
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            batch.Clear();
            encoder.BeginSnapshot(1, 0);
            encoder.WriteRows(table, rows, batch);
            encoder.Begin(new BeginMessage(2, 3, 4));
            foreach (byte[] change in changes)
            {
                encoder.WriteChange(table, change, 1, 0, batch);
            }

            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static byte[] Damage(byte[] original, Random random)
    {
        List<byte> bytes = [.. original];
        for (int left = random.Next(1, 4); left > 0; left--)
        {
            int at = random.Next(bytes.Count + 1);
            bytes.RemoveRange(at, Math.Min(random.Next(3), bytes.Count - at));
            byte value = random.Next(3) == 0 ? (byte)random.Next(256) : Telling[random.Next(Telling.Length)];
            bytes.InsertRange(at, Enumerable.Repeat(value, random.Next(20) == 0 ? 40 : random.Next(3)));
        }

        return [.. bytes];
    }

    private Random NewRandom()
    {
        string? wanted = Environment.GetEnvironmentVariable("REDOUBT_SEED");
        int seed = wanted is null ? Random.Shared.Next() : int.Parse(wanted, CultureInfo.InvariantCulture);
        output.WriteLine($"REDOUBT_SEED={seed}");
        return new Random(seed);
    }
}
