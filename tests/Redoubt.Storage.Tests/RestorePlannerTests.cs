using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

public sealed class RestorePlannerTests
{
    [Fact]
    public async Task Log_that_is_missing_takes_only_the_moments_behind_it()
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-archive-").FullName;
        try
        {
            using var store = ObjectStores.Open($"file://{folder}");
            var archive = new VolumeArchive(store, new ObjectSeal(), "volume");
            for (int group = 0; group < 2; group++)
            {
                await archive.PutBaseAsync(BaseAt(1000, group), default);
                await archive.PutLogAsync(new LogObject(group, 1000, 2000, 2000, 0), new byte[8], default);
                await archive.PutLogAsync(new LogObject(group, group == 0 ? 2000UL : 3000, 4000, 4000, 0), new byte[8], default);
            }

            var planner = new RestorePlanner(archive);
            foreach (ulong lsn in (ulong[])[1000, 2000])
            {
                var point = await planner.AtLsnAsync(new Lsn(lsn), default);
                Assert.Equal((lsn, 1000UL, false), (point.At, point.Base.At, point.IsEnd));
            }

            string lacks = $"the archive lacks the WAL of group 1 from {new Lsn(2000)} to {new Lsn(3000)}; points in time up to {new Lsn(2000)} can be restored";
            Assert.Equal(lacks, (await Assert.ThrowsAsync<ArchiveException>(() => planner.AtLsnAsync(new Lsn(4000), default))).Message);
            Assert.Equal(lacks, (await Assert.ThrowsAsync<ArchiveException>(() => planner.EndAsync(default))).Message);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public async Task A_base_that_has_lost_objects_gives_way_to_the_one_before()
    {
        string folder = Directory.CreateTempSubdirectory("redoubt-archive-").FullName;
        try
        {
            using var store = ObjectStores.Open($"file://{folder}");
            var archive = new VolumeArchive(store, new ObjectSeal(), "volume");
            for (int group = 0; group < 2; group++)
            {
                foreach (ulong lsn in (ulong[])[1000, 2000])
                {
                    string[] rows = [$"{lsn}-a", $"{lsn}-b"];
                    await archive.PutBaseAsync(BaseAt(lsn, group) with { Rows = rows }, default);
                    await Task.WhenAll(rows.Select(id => archive.PutPartAsync(group, id, new byte[8], isPacked: false, default)));
                }

                await archive.PutLogAsync(new LogObject(group, 1000, 3000, 3000, 0), new byte[8], default);
            }

            var planner = new RestorePlanner(archive);
            Assert.Equal((3000UL, 2000UL), Of(await planner.EndAsync(default)));
            await archive.DeleteAsync(VolumeArchive.PartFolder(1) + "2000-a", default);
            Assert.Equal((3000UL, 1000UL), Of(await planner.EndAsync(default)));
            Assert.Equal((3000UL, 1000UL), Of(await planner.AtLsnAsync(new Lsn(3000), default)));
            Assert.Equal((3000UL, 1000UL), Of(await planner.AtTimeAsync(DateTimeOffset.UtcNow, default)));

            await archive.DeleteAsync(VolumeArchive.PartFolder(0) + "1000-b", default);
            string says = (await Assert.ThrowsAsync<ArchiveException>(() => planner.EndAsync(default))).Message;
            Assert.Contains($"lacks 1 of 2 objects that the base backup at {new Lsn(2000)} needs", says, StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }

        static (ulong At, ulong Base) Of(RestorePoint point) => (point.At, point.Base.At);
    }

    private static BaseManifest BaseAt(ulong lsn, int group) => new()
    {
        Volume = "volume", Group = group, At = lsn, GroupEnd = lsn, RecordStart = 0, Time = 0, Made = default, PgVersion = 17, Copies = 1, Groups = 2, Pages = 0, Rows = [], Parts = [],
    };
}
