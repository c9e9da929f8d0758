using System.Diagnostics;
using Redoubt.Compute.Volume;
using Redoubt.Wal;

namespace Redoubt.Compute.Life;

/// <summary>Tells a status and the log what opening the volume waits for, once that is longer than storage takes to start; what is the same as before is logged once.</summary>
/// <param name="waiting">Gets what is missing.</param>
/// <param name="logger">Gets everything.</param>
internal sealed class OpenerEvents(Action<string> waiting, ILogger logger) : IVolumeOpenerEvents
{
    private static readonly TimeSpan Usual = TimeSpan.FromSeconds(2);
    private readonly long _began = Stopwatch.GetTimestamp();
    private string _lastWait = string.Empty;

    public void WaitingForQuorum(string missing)
    {
        if (Stopwatch.GetElapsedTime(_began) < Usual)
        {
            return;
        }

        waiting($"waiting for storage: {missing}");
        if (missing != _lastWait)
        {
            _lastWait = missing;
            logger.WaitingForStorage(missing);
        }
    }

    public void NoAnswer(string detail) => logger.NoAnswer(detail);

    public void Raced(string detail) => logger.Raced(detail);

    public void Recovered(ulong epoch, Lsn vdl) => logger.Recovered(epoch, vdl);

    public void CatchingUp(string segment, int group, Lsn scl, Lsn target) => logger.CatchingUp(segment, group, scl, target);
}
