using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>A row or block of the page store fails its CRC, or cannot be redone. Nothing of it is served.</summary>
/// <param name="message">For people.</param>
/// <param name="isStore">See <see cref="IsStore"/>.</param>
public sealed class StoreCorruptException(string message, bool isStore = false) : Exception(message)
{
    /// <summary>True: a file of the store itself is damaged, not only a row in it: nothing can be put beside it.</summary>
    public bool IsStore => isStore;

    /// <summary>True: it was found in an ancestor of the branch that was read. That one has been told, and the branch's store is sound.</summary>
    public bool IsParents { get; private init; }

    /// <summary>Reports an error from a parent's store to that parent, and returns it as the branch sees it.</summary>
    /// <param name="parent">Whose store was read.</param>
    /// <param name="key">The page that could not be made; null: none in particular.</param>
    internal StoreCorruptException InParent(IParentPages parent, PageKey? key)
    {
        if (IsParents)
        {
            return this;
        }

        parent.FoundCorruption(key, this);
        return new StoreCorruptException($"in the parent of branch {parent.PinId}: {Message}") { IsParents = true };
    }

    /// <summary>True for an error that says that the store itself is damaged.</summary>
    internal static bool SaysStore(Exception e) => e is StoreCorruptException { IsStore: true } or RocksDbException { IsCorruption: true };
}
