using System.Collections.Immutable;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests.Branches.Pages;

/// <summary>A pin of a <see cref="TestStore"/>, with the pages that the model had there.</summary>
internal sealed class TestPin(TestStore owner, SnapshotPin pin, ImmutableDictionary<PageKey, byte[]> pages) : IParentPages
{
    public TestStore Owner => owner;

    public SnapshotPin Pin => pin;

    public ulong At => pin.At;

    public ImmutableDictionary<PageKey, byte[]> Pages => pages;

    public string PinId => pin.Id;

    public IPageBase Base => owner.Store.Base;

    public PgVersion Version => PgVersion.Pg17;

    /// <summary>The store refuses, as one does that has not applied up to the pin.</summary>
    public bool IsAway { get; set; }

    /// <summary>What branches have reported.</summary>
    public List<PageKey?> Corrupt { get; } = [];

    public ParentLease Acquire() => !IsAway && owner.Store.TryAcquire()
        ? new ParentLease(owner.Store, 0, At)
        : throw new SegmentNotReadyException(NotReadyReason.NotApplied, "away");

    public void RequireHeld(in ParentLease lease) => Assert.Contains(this, owner.Pins);

    public void FoundCorruption(PageKey? key, StoreCorruptException error) => Corrupt.Add(key);
}
