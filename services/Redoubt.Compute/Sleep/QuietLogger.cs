namespace Redoubt.Compute.Sleep;

/// <summary>Lowers the routine messages of a stop and a start to debug level when these are a sleep and a wake.</summary>
internal sealed class QuietLogger(ILogger logger, SleepControl sleep) : ILogger
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => logger.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => logger.IsEnabled(Lowered(logLevel));

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        var level = Lowered(logLevel);
        logger.Log(level, eventId, state, exception, formatter);
    }

    private LogLevel Lowered(LogLevel level) => level == LogLevel.Information && sleep.Phase != SleepPhase.Awake ? LogLevel.Debug : level;
}
