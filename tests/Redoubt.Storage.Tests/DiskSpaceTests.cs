using Redoubt.Storage.Disks;

namespace Redoubt.Storage.Tests;

/// <summary>What is said of the room on a disk, and from when on.</summary>
public sealed class DiskSpaceTests
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(400, 300, DiskState.Ample)]
    [InlineData(400, 110, DiskState.Low)]
    [InlineData(400, 79, DiskState.Tight)]
    [InlineData(400, 15, DiskState.Full)]
    [InlineData(1_000_000, 110_000, DiskState.Ample)]
    [InlineData(1_000_000, 16_000, DiskState.Low)]
    [InlineData(1_000_000, 8_000, DiskState.Tight)]
    public void The_reserve_is_a_part_of_the_disk_and_what_the_page_store_needs_to_work(long total, long free, DiskState state)
    {
        var room = Of(() => (total * MiB, free * MiB)).Room;
        Assert.Equal(state, room.State);
        Assert.Equal(state == DiskState.Ample, room.Message.Length == 0);
    }

    [Fact]
    public async Task A_state_is_left_with_more_room_than_it_is_entered_with()
    {
        long free = 79;
        var disk = Of(() => (400 * MiB, free * MiB));
        Assert.Equal(DiskState.Tight, disk.Room.State);
        free = 85;
        await Wait.UntilAsync("the next measurement", () => disk.Room.Free == 85 * MiB);
        Assert.Equal(DiskState.Tight, disk.Room.State);
        free = 95;
        await TestVolume.Until(() => Task.FromResult(disk.Room.State == DiskState.Low), "room");
    }

    [Fact]
    public void A_disk_that_does_not_say_its_size_has_room() => Assert.Equal(DiskState.Ample, Of(() => null).Room.State);

    private static DiskSpace Of(Func<(long, long)?> measure) => new(TestOptions.Of().Root, measure);
}
