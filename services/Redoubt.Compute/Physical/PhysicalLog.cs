namespace Redoubt.Compute.Physical;

internal static partial class PhysicalLog
{
    [LoggerMessage(3971, LogLevel.Information, "Physical import from {Server}: {Phase}")]
    public static partial void PhysicalPhase(this ILogger logger, string? server, string phase);

    [LoggerMessage(3972, LogLevel.Warning, "Physical import: {Problem}")]
    public static partial void PhysicalProblem(this ILogger logger, string problem);
}
