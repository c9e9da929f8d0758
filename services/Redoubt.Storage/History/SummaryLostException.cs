namespace Redoubt.Storage.History;

/// <summary>A summary's file is missing or corrupt. It is forgotten, so that a repeated query makes it again.</summary>
internal sealed class SummaryLostException(string message) : Exception(message);
