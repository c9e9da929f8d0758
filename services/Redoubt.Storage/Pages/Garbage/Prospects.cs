namespace Redoubt.Storage.Pages.Garbage;

/// <summary>Counts the rows of a range that may become garbage later, by what they wait for.</summary>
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
