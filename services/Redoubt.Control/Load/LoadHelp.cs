namespace Redoubt.Control.Load;

/// <summary>The help texts of <c>load</c> and its options, for both command lines.</summary>
public static class LoadHelp
{
    public const string Summary = "Draw the active sessions over time, with the top queries and who blocked whom.";
    public const string Since = "Start of the range, such as 15m, '2 hours ago' or '2026-03-01 14:00+01' (default: 1h before its end).";
    public const string Until = "End of the range (default: now).";
    public const string Dimensions = "wait|query|user|application";
    public const string By = "What the chart is split by (default: wait).";
    public const string Branch = "Show this branch instead of the cluster.";
    public const string Instance = "Show only this primary or replica (default: the sum of all).";
}
