using Redoubt.Compute.Architectures;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Follow;

/// <summary>Reads the state at the end of a volume that a writer has opened, before the writer appends to it.</summary>
internal static class VolumeEnd
{
    /// <summary>The small files and the counters, without what grows with the number of tables. It waits for storage.</summary>
    public static Task<BootstrapData> ReadAsync(ComputeOptions options, VolumeWriter writer, ILogger logger, CancellationToken stop) =>
        new BootstrapReader(new ReadTargets(writer, options.Zone), options.Shape.Groups, fetcher: null, logger)
        {
            OnlyRelations = [InitDbArchitecture.Functions],
            StatisticsSince = ulong.MaxValue,
            OmitsUndecided = true,
        }.ReadAsync(stop);

    /// <exception cref="InvalidOperationException">The counters are not those of the WAL's end.</exception>
    public static ControlState ControlOf(BootstrapData data, OpenedVolume volume)
    {
        var control = ControlState.Decode(data.Control.Span);
        var end = volume.End;
        if (volume.IsNew)
        {
            return control;
        }

        if (volume.Histories.Count > 1 && control.Lsn.Value < end.Vdl && Counters.Cover(control, end.GroupEnds[0]))
        {
            // The last records are other groups': they did not move the counters.
            control.MoveTo(new Lsn(end.Vdl), new Lsn(end.LastStart));
        }

        return control.Lsn.Value == end.Vdl ? control
            : throw new InvalidOperationException($"storage's counters are as of {control.Lsn}, but the WAL ends at {new Lsn(end.Vdl)}");
    }
}
