using System.Globalization;
using Redoubt.Control.Resources;

namespace Redoubt.WebConsole.Model;

/// <summary>A cluster's history window, unless it is known to be off.</summary>
/// <param name="Window">The length that is asked for, such as <c>1d</c>.</param>
/// <param name="From">Earliest time that it has; null: not known.</param>
/// <param name="Bytes">What it takes on one copy.</param>
/// <param name="Message">Why it is shorter than asked, and what to do.</param>
public sealed record HistoryWindowView(string? Window, DateTimeOffset? From, long? Bytes, string? Message)
{
    /// <summary>Enough copies of storage have said how far it reaches.</summary>
    public bool IsReported { get; init; } = true;

    /// <summary>A status without a first LSN comes from too few copies, so its size and its message do not describe the window.</summary>
    public static HistoryWindowView Of(string? window, HistoryStatus? status)
    {
        if (status?.FromLsn is null)
        {
            return new(window, null, null, null) { IsReported = false };
        }

        DateTimeOffset? from = status.FromTime is { } time ? DateTimeOffset.Parse(time, CultureInfo.InvariantCulture) : null;
        return new(window, from, status.Bytes, status.Message);
    }
}
