using Redoubt.Protocol.Recovery;
using Redoubt.Simulation.Machine;
using Redoubt.Simulation.Volume;

namespace Redoubt.Simulation;

/// <summary>
/// Simulates disaster recovery: it takes a snapshot of all disks during the faults, and restores them when the schedule has ended. A
/// replica runs from the time of the snapshot on. An archive keeps its URL, and the copies stop keeping WAL for it, as they do when their
/// budget for that is used up.
/// </summary>
internal sealed class Disaster
{
    private const int TimeoutSeconds = 90;

    /// <summary>Long enough for an archiver to pause after a refusal, and then to take a base backup.</summary>
    private const int ArchiverSeconds = 20;
    private readonly Schedule _schedule;
    private readonly Random _random;
    private Backup? _backup;
    private Replica? _replica;

    public Disaster(Schedule schedule, SimulatedTime time, Random random, TimeSpan faults)
    {
        (_schedule, _random) = (schedule, random);
        time.After(faults * random.NextDouble(), () =>
        {
            // Disks that were already older at the snapshot are a second rollback, of which the truth knows nothing.
            if (schedule.IsStill && schedule.AcknowledgedEnd >= VdlRecovery.FirstRecord
                && schedule.Nodes.All(n => !(n.IsDamaged && n.WasPutBack)))
            {
                _backup = schedule.BackUp();
                _replica = schedule.StartReplica();
            }
        });
    }

    /// <summary>The volume must open with all commits from before the snapshot, commit, and become whole, as must the replica.</summary>
    /// <returns>What it has failed to do; null: nothing.</returns>
    public string? Strike()
    {
        if (_backup is null)
        {
            return null;
        }

        // A replica that is cut off sees neither the epoch nor the WAL's end go back.
        _schedule.Network.CutOff(Replica.Number, _random.Next(2) == 0);
        ulong undoneEnd = _schedule.AcknowledgedEnd;
        _schedule.Restore(_backup);
        if (_random.Next(3) == 0)
        {
            _schedule.Issuer.Forget(_backup.Configuration);
        }

        foreach (var node in _schedule.Nodes.OrderBy(_ => _random.Next()))
        {
            node.Start();
            _schedule.RunFor(_random.NextDouble() / 4);
        }

        var writer = _schedule.StartWriter();
        ulong before = _schedule.AcknowledgedEnd;
        if (!_schedule.RunUntil(() => writer.Serves && _schedule.AcknowledgedEnd > before, TimeoutSeconds))
        {
            return _schedule.Violation ?? "nothing commits after all disks were put back";
        }

        if (_schedule.Archive is not null)
        {
            Outrun(undoneEnd);
        }

        _schedule.RunFor(_random.NextDouble());
        writer.FallSilent();
        _schedule.Network.CutOff(Replica.Number, false);
        string? wrong = "the writer is not idle";
        for (int second = 0; second < TimeoutSeconds && wrong is not null && _schedule.Violation is null; second++)
        {
            _schedule.RunFor(1);
            wrong = writer.IsIdle ? _schedule.WhatCopyIsNotWhole() ?? _replica!.WhatDiffers : wrong;
        }

        if (wrong is null && _schedule.Archive is { } archive)
        {
            _schedule.RunFor(ArchiverSeconds);
            wrong = archive.WhatIsMixed();
        }

        return _schedule.Violation ?? (wrong is null ? null : $"after all disks were put back, {wrong}");
    }

    /// <summary>Writes until a copy has no WAL left to compare with the archive's. Some copies then lose what was only in memory.</summary>
    private void Outrun(ulong undoneEnd)
    {
        _schedule.RunUntil(
            () => _schedule.Nodes.Any(node => node.Groups.All(copy => copy.Ledger.Chain.LogStart > undoneEnd)), TimeoutSeconds);
        foreach (var node in _schedule.Nodes.Where(_ => _random.Next(3) == 0))
        {
            node.Crash(power: false);
            node.Start();
        }
    }
}
