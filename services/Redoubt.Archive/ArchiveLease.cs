using System.Globalization;
using Redoubt.Archive.Stores;
using Redoubt.Wal;

namespace Redoubt.Archive;

/// <summary>
/// Keeps retention from deleting what a restore or a follower reads: an empty object <c>lease/LSN-EXPIRY-HOLDER</c>. A lease is never
/// released, as its holder may only be restarting; it expires. A holder with read-only credentials has none, and relies on
/// <see cref="ArchiveRetention.Grace"/>. A renewal that fails, or comes too late, is reported (docs/decisions/0273).
/// </summary>
public sealed class ArchiveLease(VolumeArchive archive, TimeProvider time)
{
    /// <summary>A lease expires this long after it was last renewed.</summary>
    public static readonly TimeSpan Duration = TimeSpan.FromDays(1);

    internal const string Folder = "lease/";
    private static readonly TimeSpan RenewEvery = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private readonly string _holder = Guid.NewGuid().ToString("N")[..12];
    private readonly Lock _gate = new();
    private Task _renewal = Task.CompletedTask;
    private long? _renewed;
    private string? _name;

    /// <summary>Why the last renewal does not protect the reader, or that the lease had lapsed before it; null: all is well.</summary>
    public string? Problem { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Called on any thread when a <see cref="Problem"/> first appears.</summary>
    public Action<string>? Warn { get; init; }

    /// <summary>Renews the lease in the background, unless that was tried in the last ten minutes.</summary>
    /// <param name="lsn">The newest base backup at or below it is kept, with everything after it.</param>
    /// <returns>The last renewal. It does not fail, and need not be awaited.</returns>
    public Task RenewAsync(ulong lsn)
    {
        lock (_gate)
        {
            if (_renewal.IsCompleted && (_renewed is not { } renewed || time.GetElapsedTime(renewed) >= RenewEvery))
            {
                _renewed = time.GetTimestamp();
                _renewal = Task.Run(async () => Report(await PutAsync(lsn).ConfigureAwait(false)));
            }

            return _renewal;
        }
    }

    /// <summary>Calls <see cref="RenewAsync"/> periodically until the result is disposed.</summary>
    public IDisposable Hold(ulong lsn)
    {
        _ = RenewAsync(lsn);
        return time.CreateTimer(state => _ = RenewAsync(lsn), null, RenewEvery, RenewEvery);
    }

    private void Report(string? problem)
    {
        string? before = Problem;
        Problem = problem;
        if (problem is not null && before is null)
        {
            Warn?.Invoke(problem);
        }
    }

    /// <returns>The new value of <see cref="Problem"/>.</returns>
    private async Task<string?> PutAsync(ulong lsn)
    {
        try
        {
            // A lease must not make a folder where there is no archive.
            using var timeout = new CancellationTokenSource(Timeout);
            if (await archive.FindAsync(BaseManifest.Folder, timeout.Token).ConfigureAwait(false) is null)
            {
                return $"the archive of volume {archive.Volume} has no base backup to hold";
            }

            long expires = (time.GetUtcNow() + Duration).ToUnixTimeMilliseconds();
            string name = string.Create(CultureInfo.InvariantCulture, $"{Folder}{lsn:x16}-{expires:x16}-{_holder}");
            await archive.PutEmptyAsync(name, timeout.Token).ConfigureAwait(false);
            string? before = _name;
            _name = name;
            bool hasLapsed = before is not null && await archive.FindAsync(before, timeout.Token).ConfigureAwait(false) is null;
            if (before is not null && before != name)
            {
                await archive.DeleteAsync(before, timeout.Token).ConfigureAwait(false);
            }

            // Manifests are listed by LSN, and retention deletes them before anything else.
            if (await archive.FindAsync(BaseManifest.Folder, timeout.Token).ConfigureAwait(false) is not { } oldest
                || !BaseManifest.TryParse(oldest.Name, out ulong at, out _) || at > lsn)
            {
                return $"the archive has no base backup at or below {new Lsn(lsn)} any more, so its lease holds nothing";
            }

            return hasLapsed ? $"the lease on the archive at {new Lsn(lsn)} had expired, and is taken again" : null;
        }
        catch (ObjectDisposedException)
        {
            // The reader has finished.
            return null;
        }
        catch (Exception e) when (e is ObjectStoreException or ArchiveException or OperationCanceledException)
        {
            return $"the lease on the archive cannot be renewed ({e.Message}), so retention may delete what is being read a day after "
                + $"it is retired; allow writes and deletes in {archive.Volume}/{Folder}";
        }
    }
}
