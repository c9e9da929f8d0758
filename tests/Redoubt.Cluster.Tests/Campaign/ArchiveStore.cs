namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>The archive's folder behind a link. Unlike a drill, its absence also holds for processes that start meanwhile.</summary>
internal sealed class ArchiveStore
{
    private readonly string _mounted, _away;

    public ArchiveStore(string link)
    {
        (_mounted, _away, Url) = ($"{link}-mounted", $"{link}-away", $"file://{link}/archive");
        Directory.CreateDirectory(_mounted);
        Directory.CreateSymbolicLink(link, _mounted);
    }

    public string Url { get; }

    public void TakeAway() => Directory.Move(_mounted, _away);

    public void BringBack() => Directory.Move(_away, _mounted);
}
