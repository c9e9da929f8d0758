namespace Redoubt.Compute.CustomMetrics;

/// <summary>A custom query, its file or its result cannot be used. The message is a clause that says what to do.</summary>
internal sealed class QueryException(string message) : Exception(message);
