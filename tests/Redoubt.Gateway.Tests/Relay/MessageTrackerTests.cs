using System.Net;
using Redoubt.Gateway.Relay;
using Redoubt.Postgres.Wire;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Relay;

/// <summary>Seeded fuzzing of what follows a session's messages.</summary>
public sealed class MessageTrackerTests
{
    private static readonly int Seeds = Tier.IsSoak ? 200_000 : 2000;

    // Requests, and the types of PostgreSQL's answers to them. Each leaves the session idle.
    private static readonly (byte[][] Requests, string Answers)[] Dialogues =
    [
        ([Query("select")], "TDDNCSZ"),
        ([Query("wrong")], "EZ"),
        ([Parse("select 1"), Bind(), Execute, Sync], "12DCZ"),
        ([Parse("select 2"), Parse("wrong", "name"), Parse("select 3"), Query("select"), Sync], "1EZ"),
        ([Parse("wrong"), Flush, Bind(), Sync], "EZ"),
        ([Close(), Close("name"), Sync, Sync], "33ZAZ"),
        ([Parse("copy"), Bind(), Execute, Sync, CopyData("1"), Sync, CopyDone, Sync], "12GCZ"),
        ([Query("copy; copy"), CopyData(""), CopyDone, Sync, CopyDone], "GCGCZ"),
        ([Query("copy"), CopyData("x"), CopyDone, CopyDone], "GEZ"),
    ];

    [Fact]
    public void A_pipeline_is_busy_until_its_last_byte_is_answered_however_it_is_split()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            var (requests, answers) = Generate(new Random(seed));
            var tracker = new MessageTracker(MessageTracker.LargeMessageLimit);
            Split(requests, new Random(seed), piece => Assert.Equal(piece.Length, tracker.FromClient(piece)));
            Split(answers, new Random(seed), piece =>
            {
                Assert.False(tracker.IsIdle, $"seed {seed}");
                tracker.FromServer(piece);
            });
            Assert.True(tracker.IsIdle, $"seed {seed}");
        }
    }

    [Fact]
    public void Damaged_streams_give_the_same_result_however_they_are_split()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var (requests, answers) = Generate(random);
            for (int damage = random.Next(4); damage > 0; damage--)
            {
                byte[] stream = random.Next(2) == 0 ? requests : answers;
                stream[random.Next(stream.Length)] = random.Next(2) == 0 ? (byte)random.Next(256) : (byte)"\0PCSQEZcG1"[random.Next(10)];
            }

            Assert.Equal($"{seed} {Follow(requests, answers, null)}", $"{seed} {Follow(requests, answers, random)}");
        }
    }

    [Fact]
    public void Following_messages_allocates_nothing()
    {
        var (requests, answers) = Dialogues[2];
        byte[] sent = [.. requests.SelectMany(bytes => bytes)], received = Answers(answers);
        var tracker = new MessageTracker(MessageTracker.LargeMessageLimit);
        var allocated = Enumerable.Range(0, 20).Select(_ =>
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            for (int round = 0; round < 500; round++)
            {
                tracker.FromClient(sent);
                tracker.FromServer(received);
            }

            return GC.GetAllocatedBytesForCurrentThread() - before;
        }).Order().ToList();

        // Now and then the runtime grows a cache of its own on this thread, or has trimmed the buffer pool.
        Assert.Equal(0, allocated[allocated.Count * 3 / 4]);
    }

    [Fact]
    public void A_message_above_the_limit_is_refused_by_its_header() =>
        Assert.Throws<ProtocolViolationException>(() => new MessageTracker(1024).FromClient(Query(new string(' ', 1020)).AsSpan(0, 5)));

    private static (byte[] Requests, byte[] Answers) Generate(Random random)
    {
        var chosen = random.GetItems(Dialogues, random.Next(1, 8));
        return ([.. chosen.SelectMany(d => d.Requests).SelectMany(bytes => bytes)], Answers(string.Concat(chosen.Select(d => d.Answers))));
    }

    private static byte[] Answers(string types) =>
        [.. types.SelectMany(type => new MessageBuilder(type).Bytes(type == 'Z' ? "I"u8 : "name\0value\0"u8).ToArray())];

    private static void Split(byte[] stream, Random? random, Action<byte[]> take)
    {
        for (int at = 0, length; at < stream.Length; at += length)
        {
            length = Math.Min(random?.Next(1, 12) ?? int.MaxValue, stream.Length - at);
            take(stream[at..(at + length)]);
        }
    }

    private static string Follow(byte[] requests, byte[] answers, Random? random)
    {
        var tracker = new MessageTracker(4096);
        try
        {
            Split(requests, random, piece => tracker.FromClient(piece));
            Split(answers, random, piece => tracker.FromServer(piece));
        }
        catch (ProtocolViolationException e)
        {
            return e.Message;
        }

        string unnamed = tracker.IsIdle ? Convert.ToHexString(tracker.Ledger.Unnamed.Confirmed) : "busy";
        return $"{tracker.Ledger.IsLost} {unnamed} {string.Join(' ', tracker.Parameters.Bodies.Select(body => Convert.ToHexString(body)))}";
    }
}
