namespace Redoubt.Storage.Pages.Garbage;

/// <summary>What can make more garbage in a range of rows.</summary>
internal struct Prospects
{
    /// <summary>Rows that may replace others once the horizon has passed them.</summary>
    public Backlog AboveHorizon;

    /// <summary>Rows that may make a chain worth an image once <see cref="Collector.Settled"/> has passed them.</summary>
    public Backlog Unsettled;

    /// <summary>Versions that stay for pins between these LSNs.</summary>
    public Backlog Pinned;

    public readonly Prospects Half => new() { AboveHorizon = AboveHorizon.Half, Unsettled = Unsettled.Half, Pinned = Pinned.Half };

    public void Add(in Prospects other)
    {
        AboveHorizon = AboveHorizon.With(other.AboveHorizon);
        Unsettled = Unsettled.With(other.Unsettled);
        Pinned = Pinned.With(other.Pinned);
    }
}
