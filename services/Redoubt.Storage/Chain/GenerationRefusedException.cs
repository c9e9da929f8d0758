namespace Redoubt.Storage.Chain;

/// <summary>The caller has another configuration than this copy, or mistakes this copy for another disk.</summary>
internal sealed class GenerationRefusedException(string message) : Exception(message);
