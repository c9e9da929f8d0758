namespace Redoubt.Control.Load;

/// <summary>No copy has answered a <see cref="LoadQuery"/>.</summary>
/// <param name="reason">Why, without a full stop. The platform adds what to do.</param>
public sealed class LoadUnavailableException(string reason) : Exception(reason);
