namespace Redoubt.Compute.Sleep;

internal static partial class SleepLog
{
    [LoggerMessage(3811, LogLevel.Information, "Sleeping: PostgreSQL is stopped until a client of the gateway needs it")]
    public static partial void Asleep(this ILogger logger);

    [LoggerMessage(3812, LogLevel.Information, "Woken by {Reason}: postgres {Pid} is ready at epoch {Epoch} after {Ms} ms ({Stages})")]
    public static partial void Awake(this ILogger logger, string reason, int pid, ulong epoch, long ms, string stages);

    [LoggerMessage(3813, LogLevel.Warning, "Vacuum before sleep failed in database {Database}: {Problem}")]
    public static partial void VacuumFailed(this ILogger logger, string database, string problem);

    [LoggerMessage(3814, LogLevel.Warning, "Direct clients get no answer on {Address} while the database sleeps: {Problem}")]
    public static partial void PortNotHeld(this ILogger logger, string address, string problem);
}
