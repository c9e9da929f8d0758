namespace Redoubt.Postgres;

/// <summary>The role as which the agent runs the user's own metric queries.</summary>
internal static class MonitorRole
{
    public const string Name = "redoubt_monitor";
}
