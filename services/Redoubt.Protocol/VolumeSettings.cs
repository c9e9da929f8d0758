using Redoubt.Processes;
using Redoubt.Protocol.Tls;
using Redoubt.Wal;

namespace Redoubt.Protocol;

/// <summary>What every process of a volume is told about it.</summary>
/// <param name="Volume">Its id, a UUID in lower case.</param>
/// <param name="Shape">Copies, quorums, groups.</param>
/// <param name="PgVersion">Major version of PostgreSQL.</param>
/// <param name="Segments">All storage processes: copy i of every group lives in the i-th.</param>
/// <param name="Tls">By which the processes of the volume know each other; null: no TLS, and everybody is believed.</param>
public sealed record VolumeSettings(string Volume, VolumeShape Shape, PgVersion PgVersion, IReadOnlyList<SegmentEndpoint> Segments, TlsIdentity? Tls)
{
    /// <summary>Reads and checks them.</summary>
    /// <exception cref="ConfigurationException">A value is missing or wrong.</exception>
    public static VolumeSettings Read(Settings settings)
    {
        string id = settings.Required("REDOUBT_VOLUME");
        if (!Guid.TryParse(id, out var volume))
        {
            throw new ConfigurationException($"REDOUBT_VOLUME is '{id}'; it must be a UUID.");
        }

        int copies = settings.Number("REDOUBT_COPIES", 1, 6, 6);
        int groups = settings.Number("REDOUBT_GROUPS", 1, GroupRouter.MaxGroups, 1);
        VolumeShape shape;
        try
        {
            var usual = VolumeShape.ForCopies(copies, groups);
            shape = (usual with
            {
                WriteQuorum = settings.Number("REDOUBT_WRITE_QUORUM", 1, copies, usual.WriteQuorum),
                ReadQuorum = settings.Number("REDOUBT_READ_QUORUM", 1, copies, usual.ReadQuorum),
            }).Validate();
        }
        catch (ArgumentException e)
        {
            throw new ConfigurationException("REDOUBT_COPIES and the quorums: " + e.Message);
        }

        var version = (PgVersion)settings.Number("REDOUBT_PG_VERSION", 17, 19, 17);
        var segments = SegmentEndpoint.ParseAll(settings.Required("REDOUBT_SEGMENTS"), copies);
        try
        {
            var tls = TlsSetting.Read(settings.Optional("REDOUBT_TLS_DIR"), settings.Optional("REDOUBT_TLS"), volume.ToString(), segments.Select(s => s.Address));
            return new VolumeSettings(volume.ToString(), shape, version, segments, tls);
        }
        catch (TlsFilesException e)
        {
            throw new ConfigurationException(e.Message);
        }
    }
}
