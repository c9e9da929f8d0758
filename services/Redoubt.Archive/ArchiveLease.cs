using System.Globalization;
using Redoubt.Archive.Stores;

namespace Redoubt.Archive;

/// <summary>
/// Keeps retention from deleting what a restore or a follower reads: an empty object <c>lease/LSN-EXPIRY-HOLDER</c>. A lease is never
/// released, as its holder may only be restarting; it expires. A holder with read-only credentials has none, and relies on
/// <see cref="ArchiveRetention.Grace"/>.
/// </summary>
/// <param name="archive">Of the volume.</param>
/// <param name="time">The clock.</param>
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
                _renewal = Task.Run(() => PutAsync(lsn));
            }

            return _renewal;
        }
    }

    /// <summary>Renews the lease until the result is disposed.</summary>
    /// <param name="lsn">The newest base backup at or below it is kept, with everything after it.</param>
    public IDisposable Hold(ulong lsn)
    {
        _ = RenewAsync(lsn);
        return time.CreateTimer(state => _ = RenewAsync(lsn), null, RenewEvery, RenewEvery);
    }

    private async Task PutAsync(ulong lsn)
    {
        try
        {
            // A lease must not make a folder where there is no archive.
            using var timeout = new CancellationTokenSource(Timeout);
            if (await archive.FindAsync(BaseManifest.Folder, timeout.Token).ConfigureAwait(false) is null)
            {
                return;
            }

            long expires = (time.GetUtcNow() + Duration).ToUnixTimeMilliseconds();
            string name = string.Create(CultureInfo.InvariantCulture, $"{Folder}{lsn:x16}-{expires:x16}-{_holder}");
            await archive.PutEmptyAsync(name, timeout.Token).ConfigureAwait(false);
            (string? before, _name) = (_name, name);
            if (before is not null)
            {
                await archive.DeleteAsync(before, timeout.Token).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is ObjectStoreException or ArchiveException or OperationCanceledException or ObjectDisposedException)
        {
            // The credentials are read-only, or the store is away: reading does not depend on the lease.
        }
    }
}
