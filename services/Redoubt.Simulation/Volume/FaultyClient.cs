using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Simulation.Volume;

/// <summary>Has the volume's certificate and the newest epoch, and asks for what no sound compute or peer would. None of it may leave a trace.</summary>
internal static class FaultyClient
{
    /// <summary>Sends a frame that reaches over the log's end without continuing it: it is durable before it is judged, and so is there at every start.</summary>
    /// <exception cref="SimulationException">It counts.</exception>
    public static void Contradict(GroupCopy copy)
    {
        ulong scl = copy.Ledger.Scl;
        if (scl < SegmentCore.FirstRecordLsn || !copy.Ledger.Epochs.IsSettled)
        {
            return;
        }

        // No record ends at an odd position.
        var frame = new LogFrameWriter();
        frame.Begin(copy.Ledger.Epoch, new Lsn(scl - 1));
        frame.Add(LogEntryKind.WalRecord, new Lsn(scl), new Lsn(scl + 41), 1UL << copy.Group, new byte[WalRecord.HeaderLength + 9]);
        copy.Ledger.Log.Append([PendingAppend.Parse(frame.Finish(), writer: null)]);
        if (copy.Ledger.Scl != scl)
        {
            throw new SimulationException($"a frame that contradicts the log at {scl:X} was taken");
        }
    }

    /// <summary>Reads at the end of what the copy has, whether that is durable or not.</summary>
    public static void ReadAhead(GroupCopy copy)
    {
        try
        {
            _ = copy.ReadPage(copy.Ledger.Epoch, page: 0, copy.Ledger.Scl, copy.Ledger.Scl);
        }
        catch (Exception e) when (e is SegmentNotReadyException or HorizonException)
        {
            // It would wait, or ask again.
        }
    }
}
