using Redoubt.Control.Values;

namespace Redoubt.Control.Load;

/// <summary>How long the load history is kept.</summary>
public static class LoadRetention
{
    /// <summary>The setting that turns sampling off.</summary>
    public const string Off = "off";

    /// <summary>The default, and the longest.</summary>
    public static readonly TimeSpan Default = TimeSpan.FromDays(7);

    public static readonly TimeSpan Shortest = TimeSpan.FromHours(1);

    /// <summary>Reads the setting: <see cref="Default"/> for null, and zero for <see cref="Off"/> or <c>0</c>.</summary>
    /// <exception cref="FormatException">It is neither; the message quotes the text and says what to write.</exception>
    public static TimeSpan Parse(string? text)
    {
        var length = text switch
        {
            null => Default,
            _ when text.Trim().Equals(Off, StringComparison.OrdinalIgnoreCase) => TimeSpan.Zero,
            _ => Duration.Parse(text).Length,
        };
        return length == TimeSpan.Zero || (length >= Shortest && length <= Default)
            ? length
            : throw new FormatException($"{UserText.Quote(text!)} is no length of the load history; write 1h to 7d, or {Off}.");
    }

    /// <summary>The agent's variable for a setting; null for the default in any spelling, so that naming it restarts nothing.</summary>
    /// <inheritdoc cref="Parse"/>
    public static string? ToVariable(string? text) => Parse(text) switch
    {
        var length when length == Default => null,
        { Ticks: 0 } => Off,
        var length => Duration.Format(length),
    };
}
