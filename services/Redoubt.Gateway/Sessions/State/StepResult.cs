namespace Redoubt.Gateway.Sessions.State;

/// <summary>The answer to a step of a <see cref="RequestBatch"/>.</summary>
/// <param name="Value">What a function returned.</param>
/// <param name="Error">The server's message, if the step failed.</param>
internal readonly record struct StepResult(byte[]? Value, string? Error, string? SqlState);
