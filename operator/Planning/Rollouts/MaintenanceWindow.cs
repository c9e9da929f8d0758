using System.Security;
using Cronos;
using Redoubt.Control.Resources;
using Redoubt.Control.Values;

namespace Redoubt.Operator.Planning.Rollouts;

/// <summary>The state of <c>spec.maintenance.window</c> at one time. Without a window, both members are null.</summary>
/// <param name="OpensAt">When it opens next, UTC; null: it is open, or invalid.</param>
/// <param name="Error">Why it cannot be used. An invalid window never opens.</param>
internal sealed record MaintenanceWindow(DateTime? OpensAt, string? Error = null)
{
    private const string Field = "spec.maintenance.window";
    private const string Example = "write for example \"0 3 * * SUN\"";

    /// <summary>The problem of an invalid window, which is reported before a rollout needs it.</summary>
    public IEnumerable<Problem> Problems => Error is null ? [] : [new Problem(RolloutReasons.WindowInvalid, Error)];

    /// <param name="now">UTC.</param>
    public static MaintenanceWindow Of(MaintenanceSpec? maintenance, DateTime now)
    {
        if (maintenance?.Window is not { } window)
        {
            return new(OpensAt: null);
        }

        try
        {
            var zone = window.TimeZone is null ? TimeZoneInfo.Utc : TimeZoneInfo.FindSystemTimeZoneById(window.TimeZone);

            // The window is open if it has opened within its duration.
            var start = CronExpression.Parse(window.Schedule).GetNextOccurrence(now - Duration.Parse(window.Duration).Length, zone);
            if (start is null)
            {
                return new(null, $"{Field}.schedule never matches a date; {Example}");
            }

            return new(start > now ? start : null);
        }
        catch (Exception e) when (e is FormatException or MissingSeedException)
        {
            return new(null, $"{Field}.schedule cannot be read ({e.Message.TrimEnd('.')}); {Example}");
        }
        catch (Exception e) when (e is TimeZoneNotFoundException or InvalidTimeZoneException or SecurityException)
        {
            return new(null, $"{Field}.timeZone is {window.TimeZone}, which is no known time zone; write for example Europe/Berlin");
        }
    }
}
