using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>The pages that a branch has not written itself: those of its parent, in the same process, at the branch's pin.</summary>
internal interface IParentPages
{
    /// <summary>Id of the pin, which is the branch's volume id.</summary>
    string PinId { get; }

    /// <summary>The partitions that the parent and its ancestors hold; all while that is not known.</summary>
    Partitions Held => Partitions.All;

    /// <summary>The base under the parent's own rows, from which the parent reads the pages that it lacks.</summary>
    IPageBase Base { get; }

    PgVersion Version { get; }

    /// <summary>Where the branch's own WAL begins, if that is above the pin. Its rows up to here are made of the parent's WAL.</summary>
    ulong LogEnd => 0;

    /// <summary>Leases the parent's store, which has applied all WAL up to the pin.</summary>
    /// <exception cref="SegmentNotReadyException">This copy cannot read at the pin now.</exception>
    ParentLease Acquire();

    /// <summary>To be asked after a view of the store was taken: until then the pin's versions could still be collected.</summary>
    /// <exception cref="SegmentNotReadyException">The pin is gone, or another store counts.</exception>
    void RequireHeld(in ParentLease lease);

    /// <summary>Narrows a store of the branch to the partitions that the parent holds, or should hold.</summary>
    void Limit(PageStore branch)
    {
    }

    /// <summary>Reports corruption in the parent's store, which the parent then repairs in the background.</summary>
    /// <param name="key">The page that could not be made; null: none in particular.</param>
    void FoundCorruption(PageKey? key, StoreCorruptException error);
}
