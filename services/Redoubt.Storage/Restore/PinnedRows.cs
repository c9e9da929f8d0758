using Redoubt.Storage.Pages;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Restore;

/// <summary>Reads the rows with which a volume starts from a pin: counters, sizes and small files, but no pages.</summary>
internal static class PinnedRows
{
    private static readonly byte[] Kinds =
    [
        StoreKeys.ForkSize, StoreKeys.SmallFile, StoreKeys.Database, StoreKeys.Tablespace, StoreKeys.Prepared, StoreKeys.Origin,
        StoreKeys.Undecided,
    ];

    /// <summary>Gives key and value of each to <paramref name="put"/>. The caller checks afterwards that the pin is still held.</summary>
    /// <returns>The blocks of all forks.</returns>
    public static ulong Read(PageStore store, SnapshotPin pin, Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>> put)
    {
        if (pin.Control.Length > 0)
        {
            // The counters are stored where the WAL continues, because the applier starts from them.
            put(StoreKeys.Versioned(StoreKeys.Control, [], pin.GroupEnd), pin.Control);
        }

        ulong blocks = 0;
        foreach (byte kind in Kinds)
        {
            store.ForEachNewest(kind, [], pin.At, (name, value) =>
            {
                uint? size = kind == StoreKeys.ForkSize ? PageStore.DecodeSize(value) : null;
                if (kind == StoreKeys.ForkSize ? size is not null : value[0] == 1)
                {
                    blocks += size ?? 0;
                    put(StoreKeys.Versioned(kind, name, pin.At), value);
                }
            });
        }

        return blocks;
    }
}
