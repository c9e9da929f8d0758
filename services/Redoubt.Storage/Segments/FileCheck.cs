using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Pages;

namespace Redoubt.Storage.Segments;

/// <summary>Checks that a segment's files still have their names (docs/internals/storage-repair.md#missing-files).</summary>
internal static class FileCheck
{
    /// <summary>RocksDB has it from a store's first opening, and replaces it by a rename.</summary>
    private const string StoreFile = "CURRENT";

    /// <summary>Repairs what an open segment can. After any other loss its log takes no frames.</summary>
    /// <returns>What is lost; null when the segment can go on.</returns>
    public static string? Run(SegmentContext context, SegmentLedger ledger, StoreSlot slot)
    {
        string? loss = ledger.Shared.IsFolderGone ? $"{context.Folder} was deleted or replaced" : ledger.Log.Loss ?? ledger.Log.FindLoss();
        if (loss is null)
        {
            RestoreSegmentFile(context, ledger);
            loss = RestoreStore(context, ledger, slot);
        }

        if (loss is not null)
        {
            ledger.Log.Lose(loss);
        }

        return loss;
    }

    /// <summary>True when the folder of a closed segment lacks its page store, or all log files although it has WAL.</summary>
    public static bool IsIncomplete(string folder, bool hasWal)
    {
        string log = Path.Combine(folder, SegmentFile.LogFolder);
        return !Directory.EnumerateDirectories(folder).Any(store => File.Exists(Path.Combine(store, StoreFile)))
            || (hasWal && !(Directory.Exists(log) && Directory.EnumerateFiles(log, "*" + LogFile.Extension).Any()));
    }

    private static void RestoreSegmentFile(SegmentContext context, SegmentLedger ledger)
    {
        string path = Path.Combine(context.Folder, SegmentFile.FileName);
        if (FileIdentity.IsMissing(path))
        {
            using var change = ledger.Shared.Changes.EnterScope();
            ledger.Shared.Persist(ledger.Shared.File);
            context.Logger.CorruptionFound(context.Group, path, "it was deleted, and has been written again");
        }
    }

    private static string? RestoreStore(SegmentContext context, SegmentLedger ledger, StoreSlot slot)
    {
        // Two cases are no loss: a new store has no files until it is opened, and an old one is deleted after the generation has changed.
        int generation = ledger.Store.Generation;
        string folder = StoreFolders.Of(context.Folder, generation);
        if (slot.Peek() is null
            || (FileIdentity.IsMissing(Path.Combine(folder, StoreFile)) ? folder : slot.FindMissingFile()) is not { } missing
            || ledger.Store.Generation != generation)
        {
            return null;
        }

        string loss = $"{missing} was deleted";
        if (!ledger.Store.CanMakePagesAnew)
        {
            return loss;
        }

        // The folder must exist, because the slot deletes it when it replaces the store.
        Directory.CreateDirectory(folder);
        if (ledger.Shared.HasPeers)
        {
            ledger.Store.SuspectStoreAfter(new StoreCorruptException(loss, isStore: true));
        }
        else if (ledger.Store.TryDiscardStore(generation))
        {
            context.Logger.CorruptionFound(context.Group, folder, "it was deleted, and is made again from the log");
        }

        return null;
    }
}
