using Redoubt.Compute.Replica;
using Redoubt.Wal;

namespace Redoubt.Compute.Follow;

/// <summary>
/// A standby can begin to replay only at an online checkpoint, and a follower cannot ask for one. Until the archive brings one, the
/// follower's PostgreSQL shows the volume as of one LSN, like a point-in-time replica, and starts again only to show later commits
/// (docs/decisions/0121).
/// </summary>
internal static class InterimStandby
{
    /// <summary>Without a checkpoint, sessions are ended for newer data no more often than this.</summary>
    private static readonly TimeSpan ShortestRun = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Waits until PostgreSQL has to start again; the result says why.</summary>
    /// <param name="volume">The watch of the volume, which updates itself in the background.</param>
    public static async Task<string> WaitUntilOutdatedAsync(
        VolumeWatch volume, FollowProgress progress, Lsn shown, CancellationToken cancellationToken)
    {
        for (var waited = PollInterval; ; waited += PollInterval)
        {
            await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
            ulong vdl = volume.Vdl;
            if (vdl <= shown.Value || progress.LastCommit <= shown)
            {
                continue;
            }

            var control = await volume.ControlAsync(vdl, cancellationToken).ConfigureAwait(false);
            if (control is { LastOnlineCheckpointStart.IsValid: true } && control.LastOnlineCheckpointRedo.Value >= volume.LogStart)
            {
                return "new commits came from the archive, and a checkpoint to replay from";
            }

            if (waited >= ShortestRun)
            {
                return "new commits came from the archive, and still no checkpoint to replay from";
            }
        }
    }
}
