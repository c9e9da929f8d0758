using Redoubt.Control.Resources;

namespace Redoubt.Local.Clusters;

/// <summary>The history window with which a local cluster's storage starts (docs/decisions/0251).</summary>
/// <param name="WindowMs">0: none.</param>
/// <param name="MaxBytes">The user's size limit on each copy; 0: none.</param>
/// <param name="CeilingBytes">The default window's size limit on each copy; 0: it is not the default window.</param>
internal readonly record struct WindowSettings(long WindowMs, long MaxBytes, long CeilingBytes)
{
    /// <summary>For all copies together, because they are on one disk.</summary>
    private const long DefaultBytes = 6L << 30;

    public static WindowSettings Of(ClusterSpec spec) => spec switch
    {
        { Resource.Value.History: { } chosen } => new((long)chosen.Length().TotalMilliseconds, chosen.MaxBytes() ?? 0, 0),
        { HasDefaultHistory: true } => new((long)HistorySpec.DefaultLength.TotalMilliseconds, 0, DefaultBytes / Math.Max(1, spec.Copies)),
        _ => default,
    };
}
