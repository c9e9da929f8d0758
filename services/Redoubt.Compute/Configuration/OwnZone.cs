using Redoubt.Control.Environments;
using Redoubt.Processes;

namespace Redoubt.Compute.Configuration;

/// <summary>The zone of this compute. A pod has one only once it is scheduled, so its file may be empty at first.</summary>
public sealed class OwnZone(string? name, string? file)
{
    private const int ReadEveryMs = 1_000;
    private volatile string? _name = name;
    private long _readAt;

    /// <summary>A zone that matches no copy.</summary>
    public static OwnZone Unknown { get; } = new(null, null);

    /// <exception cref="ConfigurationException">The file is missing, or both variables are set.</exception>
    public static OwnZone Read(Settings s) => (s.Optional(Variables.Zone), s.ExistingFile(Variables.ZoneFile)) switch
    {
        (not null, not null) => throw new ConfigurationException($"{Variables.Zone} and {Variables.ZoneFile} are both set; set only one."),
        var (zone, path) => new(zone, path),
    };

    /// <summary>False while either zone is unknown.</summary>
    public bool Is(string? zone) => !string.IsNullOrEmpty(zone) && zone == (_name ?? ReadFile());

    private string? ReadFile()
    {
        if (file is null || Environment.TickCount64 < Volatile.Read(ref _readAt))
        {
            return null;
        }

        Volatile.Write(ref _readAt, Environment.TickCount64 + ReadEveryMs);
        return TextFile.TryRead(file)?.Trim() is { Length: > 0 } zone ? _name = zone : null;
    }
}
