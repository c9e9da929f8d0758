using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>
/// Fetches a template database from the remote base, before the applier replays a <c>CREATE DATABASE</c> that copies its files. The fetch
/// runs in the background, so other volumes can use the applying thread meanwhile. The applier calls it under its lock.
/// </summary>
internal sealed class TemplateFetch(SegmentContext context, Action wake) : IDisposable
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);
    private readonly CancellationTokenSource _closing = new();
    private Task _fetching = Task.CompletedTask;
    private DatabaseId? _template;

    public void Begin(DatabaseId template, IPageBase pages)
    {
        _template = template;
        _ = IsPending(pages);
    }

    /// <summary>True while the template's pages are missing. A fetch that has failed begins again.</summary>
    public bool IsPending(IPageBase pages)
    {
        if (_template is not { } template || pages.Remote is not { } remote || remote.IsLocal(KeyRange.Of(template)))
        {
            _template = null;
            return false;
        }

        if (_fetching.IsCompleted)
        {
            var closing = _closing.Token;
            _fetching = Task.Run(() => FetchAsync(remote, template, closing), closing);
        }

        return true;
    }

    public void Dispose()
    {
        _closing.Cancel();
        _closing.Dispose();
    }

    private async Task FetchAsync(RemoteBase remote, DatabaseId template, CancellationToken cancellation)
    {
        try
        {
            await remote.FetchAsync(template, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            context.BackgroundFailed($"applying the copy of a database waits: {e.Message}");
        }

        if (remote.IsLocal(KeyRange.Of(template)))
        {
            wake();
        }
        else
        {
            await Task.Delay(RetryAfter, cancellation).ConfigureAwait(false);
        }
    }
}
