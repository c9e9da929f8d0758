using System.Globalization;

namespace Redoubt.Archive;

/// <summary>
/// An empty marker among the manifests: retention has retired the base backups below an LSN. No new restore begins with them, even if a
/// late writer stores one of their manifests again. Readers that do not know the name skip it.
/// </summary>
/// <param name="Below">Volume LSN of the oldest base backup that is kept.</param>
/// <param name="When">When they were retired, to the millisecond.</param>
internal readonly record struct Retirement(ulong Below, DateTimeOffset When)
{
    public const string Prefix = BaseManifest.Folder + "retired-";

    public string Name => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{Below:x16}-{When.ToUnixTimeMilliseconds():x16}");

    /// <summary>Returns null for any other name.</summary>
    public static Retirement? Parse(string name) =>
        LsnAndTime.Parse(name, Prefix) is var (below, when) ? new Retirement(below, when) : null;
}
