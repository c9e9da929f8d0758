using System.Globalization;
using Redoubt.Control.Values;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Configuration;

/// <summary>A moment of a volume's past: everything that had ended at an LSN, or was committed by a time.</summary>
/// <param name="Lsn">The LSN; null: by <paramref name="Time"/>.</param>
/// <param name="Time">The time.</param>
public sealed record Moment(Lsn? Lsn, DateTimeOffset Time)
{
    /// <summary>Reads <c>0/1A2B3C4</c> or a time such as <c>2026-01-31T12:00:00Z</c>; without a zone it is UTC.</summary>
    /// <exception cref="ConfigurationException">It is neither.</exception>
    public static Moment Parse(string text)
    {
        try
        {
            return Redoubt.Wal.Lsn.TryParse(text, out var lsn) ? new Moment(lsn, default) : new Moment(null, PointInTime.Parse(text, DateTimeOffset.UtcNow));
        }
        catch (FormatException e)
        {
            throw new ConfigurationException($"REDOUBT_AS_OF must be an LSN such as 0/1A2B3C4 or a time: {e.Message}");
        }
    }

    /// <inheritdoc/>
    public override string ToString() => Lsn?.ToString() ?? Time.ToString("u", CultureInfo.InvariantCulture);
}
