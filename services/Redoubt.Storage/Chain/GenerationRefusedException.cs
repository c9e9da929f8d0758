namespace Redoubt.Storage.Chain;

/// <summary>The caller counts under another configuration than this copy has, or takes it for another disk.</summary>
internal sealed class GenerationRefusedException(string message) : Exception(message);
