using System.Globalization;
using Redoubt.Control.Environments;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Wal;

namespace Redoubt.Storage;

/// <summary>The checked settings of a dedicated storage process: a node with one tenant. See docs/reference/configuration.md.</summary>
public sealed record StorageOptions : NodeOptions
{
    /// <inheritdoc cref="TenantOptions.Volume"/>
    public required string Volume { get; init; }

    /// <inheritdoc cref="TenantOptions.Index"/>
    public required int Index { get; init; }

    /// <inheritdoc cref="TenantOptions.Shape"/>
    public required VolumeShape Shape { get; init; }

    /// <inheritdoc cref="TenantOptions.PgVersion"/>
    public required PgVersion PgVersion { get; init; }

    /// <inheritdoc cref="TenantOptions.Segments"/>
    public required IReadOnlyList<Uri> Segments { get; init; }

    /// <inheritdoc cref="TenantOptions.Tls"/>
    public TlsIdentity? Tls { get; init; }

    /// <inheritdoc cref="TenantOptions.IssuerFile"/>
    public string? IssuerFile { get; init; }

    /// <inheritdoc cref="TenantOptions.RestoreFile"/>
    public string? RestoreFile { get; init; }

    /// <inheritdoc cref="TenantOptions.Archive"/>
    public ArchiveOptions? Archive { get; init; }

    /// <inheritdoc cref="TenantOptions.RepairArchive"/>
    public ArchiveOptions? RepairArchive { get; init; }

    /// <inheritdoc cref="TenantOptions.HistoryWindow"/>
    public TimeSpan HistoryWindow { get; init; }

    /// <inheritdoc cref="TenantOptions.HistoryMaxBytes"/>
    public long HistoryMaxBytes { get; init; }

    /// <inheritdoc cref="TenantOptions.HistoryCeilingBytes"/>
    public long HistoryCeilingBytes { get; init; }

    internal NodeOptions Node => this with { ActiveSegments = Shape.Groups, CountsCacheHits = true };

    /// <summary>The one tenant, whose folder is the node's own.</summary>
    internal TenantOptions Tenant => new()
    {
        Volume = Volume,
        Index = Index,
        Shape = Shape,
        PgVersion = PgVersion,
        Segments = Segments,
        Tls = Tls,
        IssuerFile = IssuerFile,
        RestoreFile = RestoreFile,
        Archive = Archive,
        RepairArchive = RepairArchive,
        HistoryWindow = HistoryWindow,
        HistoryMaxBytes = HistoryMaxBytes,
        HistoryCeilingBytes = HistoryCeilingBytes,
        DataDir = DataDir,
    };

    internal VolumeOptions Root => VolumeOptions.ForRoot(Node, Tenant);

    /// <summary>Reads environment variables and <c>--kebab-case</c> flags, which win.</summary>
    /// <exception cref="ConfigurationException">A value is missing or wrong; the message is one sentence for people.</exception>
    public static StorageOptions Read(string[] args, Func<string, string?> environment)
    {
        var s = new Settings(args, environment);
        var volume = VolumeSettings.Read(s);
        return WithSettings(s, new StorageOptions
        {
            Name = s.Required(Variables.Name),
            Volume = volume.Volume,
            DataDir = Path.GetFullPath(s.Required(Variables.DataDir)),
            Index = s.Number(Variables.Index, 0, volume.Shape.Copies - 1),
            Listen = s.EndPoint(Variables.Listen),
            HttpListen = s.EndPoint(Variables.HttpListen),
            Shape = volume.Shape,
            PgVersion = volume.PgVersion,
            Segments = [.. volume.Segments.Select(segment => segment.Address)],
            Tls = volume.Tls,
            IssuerFile = s.Optional("REDOUBT_ISSUER_FILE"),
            HistoryWindow = TimeSpan.FromMilliseconds(LongNumber(s, Variables.HistoryWindowMs, 3650 * TimeSpan.MillisecondsPerDay)),
            HistoryMaxBytes = LongNumber(s, Variables.HistoryMaxBytes, long.MaxValue),
            HistoryCeilingBytes = LongNumber(s, Variables.HistoryCeilingBytes, long.MaxValue),
            RestoreFile = s.Optional(Variables.RestoreFile),
            RepairArchive = s.Optional(Variables.RepairArchive) is { } kept ? new ArchiveOptions(kept, s.Optional(Variables.ArchiveKeyFile)).Validate() : null,
            Archive = s.Optional(Variables.Archive) is { } archive
                ? new ArchiveOptions(archive, s.Optional(Variables.ArchiveKeyFile))
                {
                    BaseBytes = (long)s.Number("REDOUBT_ARCHIVE_BASE_MB", 1, 1 << 20, 256) << 20,
                    AuditEvery = TimeSpan.FromSeconds(s.Number("REDOUBT_ARCHIVE_AUDIT_SECONDS", 1, 1 << 20, 3600)),
                    Retention = TimeSpan.FromHours(s.Number(Variables.ArchiveRetentionHours, 0, 1 << 20, 0)),
                    Identity = Archiving.ArchiveIdentity.Read(s, volume.Segments.Select(segment => segment.Address)),
                }.Validate()
                : null,
        });
    }

    private static long LongNumber(Settings settings, string key, long most) => settings.Optional(key) is not { } text ? 0
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) && number <= most ? number
        : throw new ConfigurationException($"{key} is '{text}'; use a whole number from 0 to {most}.");
}
