using Microsoft.Extensions.Time.Testing;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Events;
using Redoubt.Streaming.Sinks;

namespace Redoubt.Streaming.Tests.Events;

/// <summary>Events of one millisecond share the bytes that follow their row.</summary>
public sealed class SharedPartTests
{
    [Fact]
    public void An_event_is_the_same_whatever_event_came_before()
    {
        var stream = new StreamDefinition { Name = "s", Id = Guid.NewGuid(), Database = "app", TopicPrefix = "s", Folder = "/events" };
        var (a, b) = (new TableEncoder(stream, new(1, "public", "a", [])), new TableEncoder(stream, new(2, "public", "b", [])));
        (uint Xid, TableEncoder Table, char Operation, ulong Lsn, long Millis)[] events =
        [
            (7, a, 'c', 10, 0), (7, a, 'c', 10, 0), (7, b, 'c', 10, 0), (7, b, 'd', 10, 0), (7, b, 'd', 11, 0), (7, b, 'd', 11, 1),
            (8, b, 'd', 11, 1),
        ];
        var (clock, together, alone) = (new FakeTimeProvider(DateTimeOffset.UnixEpoch), new EventBatch(), new EventBatch());
        var shared = new EnvelopeWriter(clock);
        uint open = 0;
        foreach (var (xid, table, operation, lsn, millis) in events)
        {
            clock.SetUtcNow(DateTimeOffset.FromUnixTimeMilliseconds(millis));
            if (xid != open)
            {
                shared.Begin(100, 0, open = xid);
            }

            var fresh = new EnvelopeWriter(clock);
            fresh.Begin(100, 0, xid);
            fresh.Write(table, operation, null, null, null, lsn, 0, alone);
            shared.Write(table, operation, null, null, null, lsn, 0, together);
        }

        Assert.Equal(SeenEvent.AllOf(alone), SeenEvent.AllOf(together));
    }
}
