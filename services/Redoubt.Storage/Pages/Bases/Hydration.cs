using Redoubt.Protocol;
using Redoubt.Storage.Rocks;

namespace Redoubt.Storage.Pages.Bases;

/// <summary>One attempt to copy all pages of a remote base into its store, in key order, from the stored cursor on.</summary>
/// <remarks>
/// Pages go into files that the store takes over as they are, below its other rows (docs/decisions/0097). The cursor is written after
/// the pages, so a crash never leaves it ahead of them.
/// </remarks>
/// <param name="fileBytes">The size at which a file is finished and ingested, and the cursor is stored.</param>
internal sealed class Hydration(RemoteBase remote, long fileBytes) : IDisposable
{
    /// <summary>In the store's folder, until the store takes them over.</summary>
    private static readonly string[] FileNames = ["hydrating-0.part", "hydrating-1.part"];

    private HydrationMark _mark = remote.Mark;
    private SortedFile? _file;
    private int _files;
    private Task _taking = Task.CompletedTask;

    /// <summary>Blocks until the base has ended, or another attempt is needed: it must wait, or the store's partitions changed.</summary>
    /// <param name="pace">Gets the number of pages in each chunk before it is written. It may wait, or throw.</param>
    /// <param name="mustWait">Is asked before each chunk. True ends the attempt, whose pages are kept.</param>
    /// <param name="cancellation">Ends the reads of the source.</param>
    /// <exception cref="StoreCorruptException">The store was closed, or the source's answer is damaged.</exception>
    public void Copy(IRemotePages pages, Action<int> pace, Func<bool> mustWait, CancellationToken cancellation)
    {
        var held = Partitions.None;
        InStore(store => held = store.Held.Record());
        CopyFreeSpace(pages, held, cancellation);
        var chunks = held == Partitions.None
            ? [new PageImages(default, default, IsLast: true)]
            : pages.AllAsync(_mark.Cursor, held, cancellation).ToBlockingEnumerable(cancellation);
        foreach (var chunk in chunks.Select(all => all.Only(held)))
        {
            if (remote.Store.Held.Now != held)
            {
                return;
            }

            if (mustWait())
            {
                Suspend();
                return;
            }

            pace(chunk.Pages.Length);
            InStore(store => Write(store, chunk, pages.ArePacked));
            if (chunk.IsLast)
            {
                Finish();
                return;
            }

            AdvanceIfDue(chunk);
        }

        throw new StoreCorruptException("the source ended the copy of its pages early");
    }

    public void Dispose()
    {
        _file?.Dispose();
        _taking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
    }

    private void Write(PageStore store, PageImages chunk, bool arePacked)
    {
        if (!store.TakesFiles)
        {
            using var batch = new WriteBatch();
            StoreRows.PutImages(batch, _mark.At, chunk.Keys.Span, chunk.Pages.Span);
            store.Write(batch);
        }
        else if (!chunk.Pages.IsEmpty)
        {
            _file ??= new SortedFile(Path.Combine(store.Folder, FileNames[_files++ % FileNames.Length]), arePacked);
            StoreRows.PutImages(_file, _mark.At, chunk.Keys.Span, chunk.Pages.Span);
        }

        _mark = _mark.After(chunk);

        // A stall is over only when the copy gets further than an earlier attempt did.
        if (_mark.Pages > remote.Progress.Done || chunk.IsLast)
        {
            remote.Progress = (_mark.Pages, _mark.Total);
            remote.Problem = null;
        }
    }

    private void AdvanceIfDue(PageImages chunk)
    {
        var (file, mark) = (_file, _mark);
        if (file?.Bytes >= fileBytes)
        {
            // One file becomes durable while the next is written.
            _taking.GetAwaiter().GetResult();
            _file = null;
            _taking = Task.Run(() =>
            {
                using var owned = file;
                Take(file, then: () => remote.Advance(mark));
            });
        }
        else if (file is null && !chunk.Pages.IsEmpty)
        {
            InStore(_ => remote.Advance(mark));
        }
    }

    /// <summary>Keeps the unfinished file. Deleting it would free the awaited space, and the file would be rewritten endlessly.</summary>
    private void Suspend()
    {
        _taking.GetAwaiter().GetResult();
        if (_file is not null)
        {
            Take(_file, then: () => remote.Advance(_mark));
        }
    }

    private void Finish()
    {
        _taking.GetAwaiter().GetResult();
        Take(_file, then: () =>
        {
            // An earlier attempt may have left an unfinished file.
            foreach (string path in FileNames.Select(name => Path.Combine(remote.Store.Folder, name)).Where(File.Exists))
            {
                File.Delete(path);
            }

            remote.End();
        });
    }

    private void Take(SortedFile? file, Action then) => InStore(store =>
    {
        if (file is not null)
        {
            file.Finish();
            store.Take(file);
        }

        then();
    });

    /// <summary>Runs before the pages are copied, so that inserts find free space in old pages meanwhile.</summary>
    private void CopyFreeSpace(IRemotePages pages, Partitions held, CancellationToken cancellation)
    {
        if (remote.FreeSpaceCopied.Covers(held))
        {
            return;
        }

        foreach (var chunk in pages.FreeSpaceAsync(cancellation).ToBlockingEnumerable(cancellation))
        {
            StoreRows.RequireSound(chunk);
            InStore(store => StoreRows.ForEach(chunk.Rows.Span, (key, value) =>
            {
                if (key[0] == StoreKeys.FreeSpace && PartitionRows.Of(key).Overlaps(held))
                {
                    store.FreeSpace.Inherit(key, value);
                }
            }));
        }

        remote.FreeSpaceCopied = held;
    }

    /// <summary>The store is held only briefly, so that it can be reopened while the source is slow.</summary>
    private void InStore(Action<PageStore> work)
    {
        if (!remote.Store.TryAcquire())
        {
            throw new StoreCorruptException("the page store was reopened: copying resumes from the last durable page");
        }

        try
        {
            work(remote.Store);
        }
        finally
        {
            remote.Store.Release();
        }
    }
}
