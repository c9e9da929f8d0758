namespace Redoubt.Control.Load.Drawing;

/// <summary>The glyphs and colors of series and gaps, in the chart and in its legend.</summary>
internal static class Marks
{
    /// <summary>Neighbors differ in weight, so that the bands can be told apart without color.</summary>
    private const string Patterns = "█░▓▒#o=+%*x@";

    /// <summary>The terminal colors (of 256) that show on light and on dark backgrounds.</summary>
    private static readonly int[] Colors = [33, 208, 35, 168, 178, 99, 37, 131, 106, 213, 75, 160];

    /// <summary>The character and the SGR parameters of a series.</summary>
    public static (char Glyph, string Style) Of(LoadReport report, int series, Screen screen) => report.Series[series].IsOther
        ? (screen.HasColor ? '█' : ':', "38;5;245")
        : (screen.HasColor ? '█' : Patterns[series % Patterns.Length], $"38;5;{Colors[series % Colors.Length]}");

    /// <summary>The character on the time axis, and the name.</summary>
    public static (char Glyph, string Name) Of(LoadGapReason reason) => reason switch
    {
        LoadGapReason.Asleep => ('z', "asleep"),
        LoadGapReason.Failover => ('F', "failover"),
        LoadGapReason.Stopped => ('S', "stopped"),
        _ => ('·', "not recorded"),
    };
}
