using Redoubt.Archive.Targets;
using Redoubt.Control.Restores;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Streams;
using Redoubt.Local.Supervision;
using Redoubt.Orchestration;
using Redoubt.Orchestration.Restores;
using Redoubt.Processes;

namespace Redoubt.Local.Archives;

/// <summary>
/// Carries out the steps of an <see cref="InPlace"/> restore. The restored cluster is written into a "prepared" folder. The cluster's
/// folder is then renamed to a "kept" folder, and the prepared one takes its place. Each step can be repeated after a kill.
/// </summary>
internal sealed class InPlaceSteps(ClusterPaths paths, InPlaceRecord record) : IPlatform<InPlace.View, InPlace.Step>, IDisposable
{
    private readonly ClusterPaths _prepared = InPlaceRecord.Prepared(paths), _kept = record.KeptBeside(paths);
    private FileStream? _preparedLock, _previousLock;
    private bool _isProven, _isSwitched;

    /// <summary>Whether the previous cluster has been moved to the kept folder. From then on the restore cannot be withdrawn.</summary>
    private bool IsKept => _isSwitched || !File.Exists(paths.Spec);

    /// <summary>Runs all steps. A failure before the first rename withdraws the restore, so that no later start carries it out.</summary>
    /// <param name="write">Writes the restored cluster's files; null if an earlier run has written them.</param>
    public async Task RunAsync(Action<ClusterPaths>? write, CancellationToken cancellation)
    {
        try
        {
            Claim(write);
            await Workflow.RunAsync(InPlace.Plan, this, cancellation);
        }
        catch (Exception e) when (e is CliException or IOException or UnauthorizedAccessException && _preparedLock is not null)
        {
            string outcome = IsKept ? record.Describe(paths)
                : $"{record.Name} is not restored, and is unchanged; ./redoubt status {paths.Options(record.Name)} says whether it runs.";
            throw new CliException($"{e.Message.TrimEnd('.')}. {outcome}");
        }
        finally
        {
            if (_preparedLock is not null && !IsKept)
            {
                InPlaceRecord.Delete(_prepared);
                _ = Folders.Delete(_prepared.Folder);
            }
        }
    }

    /// <summary>Locks the prepared folder. New files replace those of an earlier restore that has not moved anything yet.</summary>
    public void Claim(Action<ClusterPaths>? write)
    {
        _ = Directory.CreateDirectory(_prepared.Folder);
        _preparedLock = Hold(_prepared, $"Another command is restoring {record.Name} in place; wait until it has ended.");
        if (write is not null)
        {
            RequireSameVolume(ClusterSpec.Load(paths.Spec));
            InPlaceRecord.Delete(_prepared);
            write(_prepared);
        }
    }

    public Task<InPlace.View> ObserveAsync(CancellationToken cancellation) => Task.FromResult(new InPlace.View(
        _isProven, IsKept || InPlaceRecord.Unswitched(paths) == record, !IsKept && _previousLock is null, IsKept, _isSwitched));

    public async Task DoAsync(InPlace.Step step, CancellationToken cancellation)
    {
        switch (step)
        {
            case InPlace.Step.Prove:
                await ProveAsync(cancellation);
                _isProven = true;
                break;
            case InPlace.Step.Record:
                RequireSameVolume(ClusterSpec.Load(paths.Spec));
                record.Save(_prepared);
                break;
            case InPlace.Step.StopComputes:
                _ = await ClusterStop.RunAsync(paths, destroy: false, force: false, cancellation);
                _previousLock = await ClusterStop.LockAsync(paths, cancellation);
                break;
            case InPlace.Step.KeepPresent:
                new SecretFolder(paths).CopyTo(new SecretFolder(_prepared));
                StreamCompatibility.Copy(paths, _prepared);
                Rename(paths, _kept);
                break;
            case InPlace.Step.Switch:
                Retire();
                Rename(_prepared, paths);
                _isSwitched = true;
                break;
        }
    }

    public void Dispose()
    {
        _preparedLock?.Dispose();
        _previousLock?.Dispose();
    }

    private static FileStream Hold(ClusterPaths folder, string refusal)
    {
        try
        {
            return new FileStream(folder.Lock, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException) when (File.Exists(folder.Lock))
        {
            throw new CliException(refusal);
        }
    }

    private static void Rename(ClusterPaths from, ClusterPaths to)
    {
        Directory.Move(from.Folder, to.Folder);
        NativeIo.SyncDirectory(Path.GetDirectoryName(to.Folder)!);
    }

    private void RequireSameVolume(ClusterSpec? now)
    {
        if (now?.Volume != record.Replaces)
        {
            throw new CliException($"{record.Name} has got another volume meanwhile", "look at it, and repeat the command.");
        }
    }

    /// <summary>Verifies that the archive can be restored, reading the source from the same file that storage will read.</summary>
    private async Task ProveAsync(CancellationToken cancellation)
    {
        var source = RestoreDocument.Parse(await File.ReadAllBytesAsync(_prepared.Restore, cancellation));
        var (point, spec) = (source.Archive!, ClusterSpec.Load(_prepared.Spec)!);
        RequireMovable(point);
        await Prerequisites.PrepareAsync(spec, _prepared, Console.WriteLine, cancellation);
        Console.WriteLine($"Verifying the base backup and the WAL up to {record.Lsn}");
        using var archive = await ArchiveLocator.OpenAsync(point.Url, point.KeyFile, Guid.Parse(source.Volume), cancellation);
        try
        {
            await archive.RequireAsync(found => new TargetProof(found).RequireRestorableAsync(point.Base, point.At, cancellation));
        }
        catch (CliException e)
        {
            throw new CliException(e.Message, "repair the archive, or name another recovery target.");
        }

        // Verifying may have taken hours, during which the cluster was in use, so the checks are repeated.
        RequireSameVolume(await InPlaceRestore.RequireAsync(record.Name, paths, cancellation, rejoins: spec.Follows is not null));
        if ((await LiveArchive.AskAsync(paths, cancellation)).Find(copy => copy.Archive.Problem is not null).Archive is { } stalled)
        {
            Console.Error.WriteLine($"Warning: archiving is stalled ({stalled.Problem!.TrimEnd('.')}), so the newest commits "
                + $"will be only in {record.Kept}. Their times can be restored once it has run with --archive.");
        }
    }

    private void RequireMovable(ArchivePoint point)
    {
        if (Mounts.IsMountPoint(paths.Folder))
        {
            throw new CliException($"{paths.Folder} is a mount point, and cannot be renamed", "restore a new cluster, with --as.");
        }

        string store = point.Url.StartsWith("file://", StringComparison.OrdinalIgnoreCase) ? point.Url["file://".Length..] : point.Url;
        foreach (string? needed in (string?[])[Uri.UnescapeDataString(store), point.KeyFile])
        {
            if (needed is ['/', ..] && StreamDestination.EntryIn(paths, needed) is not (null or SecretFolder.Name))
            {
                throw new CliException(
                    $"{needed} is in the cluster's folder, which an in-place restore renames", "restore a new cluster, with --as.");
            }
        }
    }

    /// <summary>Turns the previous cluster into a stopped copy, without the archive, the streams and the import.</summary>
    private void Retire()
    {
        _previousLock ??= Hold(_kept, $"The previous state of {record.Name} runs; stop it with ./redoubt down --dir {_kept.Folder}");
        new ImportFolder(_kept).Save(null, null, null);
        StreamCompatibility.HandOver(_kept, _prepared, paths);
        var previous = ClusterSpec.Load(_kept.Spec)! with { Peer = null, Term = null, Follows = null };
        string? archive = previous.Archive ?? previous.FormerArchive;
        (previous with { Name = record.Kept, Archive = null, FormerArchive = archive, CopyId = Guid.NewGuid() }).Save(_kept.Spec);
        NativeIo.SyncDirectory(_kept.Folder);

        string key = previous.ArchiveKey is null ? "" : " --archive-key FILE";
        Console.WriteLine($"The previous state of {record.Name} is kept as a stopped cluster. "
            + (record.Request == PeerRejoin.Request ? "To read it: " : $"To undo: ./redoubt down {paths.Options(record.Name)}, then ")
            + $"./redoubt up --name {record.Kept} --dir {_kept.Folder}");
        Console.WriteLine($"The snapshots stay with {record.Kept}."
            + (previous.Archive is null ? "" : $" It writes no archive until it is started with --archive URL{key}."));
    }
}
