namespace Redoubt.Storage.Branches.Hosting;

/// <summary>Puts a branch's name before each message of its segments.</summary>
internal sealed class BranchLogger(ILogger inner, string name) : ILogger
{
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        inner.Log(logLevel, eventId, state, exception, (s, e) => $"branch '{name}': {formatter(s, e)}");
}
