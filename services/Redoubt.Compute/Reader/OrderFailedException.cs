namespace Redoubt.Compute.Reader;

/// <summary>An order cannot be carried out now.</summary>
internal sealed class OrderFailedException(string message) : Exception(message);
