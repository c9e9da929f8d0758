using Redoubt.Storage.Pages;

namespace Redoubt.Storage.Tests;

public sealed class NewestVersionsTests
{
    [Fact]
    public void The_newest_version_of_each_name_is_found_without_reading_all_the_others()
    {
        ulong[] versions = [1, 32, 33, 200_000, 34, 65];
        using var test = new TestLedger();
        using var lease = test.Slot.Acquire();
        var store = lease.Store;
        for (byte name = 0; name < versions.Length; name++)
        {
            for (ulong lsn = 1; lsn <= versions[name]; lsn++)
            {
                store.Put(StoreKeys.Versioned(StoreKeys.ForkSize, [name], lsn), BitConverter.GetBytes(lsn));
            }
        }

        store.Flush();
        foreach (ulong at in (ulong[])[0, 1, 31, 32, 33, 34, 64, 100_000, ulong.MaxValue])
        {
            var found = new List<ulong>();
            store.TakeCacheCounts();
            store.ForEachNewest(StoreKeys.ForkSize, [], at, (_, value) => found.Add(BitConverter.ToUInt64(value)));
            Assert.Equal(versions.Select(newest => Math.Min(newest, at)).Where(lsn => lsn > 0), found);
            var (hits, misses) = store.TakeCacheCounts();
            Assert.InRange(hits + misses, 1UL, 50UL); // of about 250 blocks
        }
    }
}
