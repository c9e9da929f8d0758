namespace Redoubt.Storage.Volumes;

/// <summary>A request names a volume or group that this node does not hold.</summary>
public sealed class UnknownSegmentException(string message) : Exception(message);
