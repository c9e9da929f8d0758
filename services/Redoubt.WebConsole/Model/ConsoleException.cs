namespace Redoubt.WebConsole.Model;

/// <summary>The console cannot do what was asked. The message is one sentence that says what to do.</summary>
public sealed class ConsoleException(string message) : Exception(message);
