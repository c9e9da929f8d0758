namespace Redoubt.Compute.Reader;

/// <summary>The slot, its WAL or the pin that an order needs does not exist any more.</summary>
internal sealed class GoneException(string message) : Exception(message);
