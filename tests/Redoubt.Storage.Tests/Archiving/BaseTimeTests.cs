using Redoubt.Archive;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Archiving;

public sealed class BaseTimeTests
{
    [Fact]
    public async Task A_base_backup_without_a_time_serves_no_target_before_it_was_made()
    {
        using var listed = await ListedArchive.CreateAsync();
        var made = new DateTimeOffset(2026, 10, 1, 12, 0, 0, TimeSpan.Zero);
        for (ulong at = 1000; at < 4000; at += 1000)
        {
            await listed.Archive.PutBaseAsync(ListedArchive.Manifest(at, 0) with { Made = made }, default);
        }

        var planner = new RestorePlanner(listed.Archive);
        var refusal = await Assert.ThrowsAsync<ArchiveException>(() => planner.AtTimeAsync(made.AddSeconds(-1), default));
        Assert.StartsWith("the archive begins at 2026-10-01 12:00:00", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(TransactionTime.Of(made), (await planner.EndAsync(default)).Time);
    }
}
