namespace Redoubt.Compute.Upgrades;

/// <summary>A major upgrade cannot go on. The message is one sentence for the user.</summary>
internal sealed class UpgradeFailedException(string message, Exception? cause = null) : Exception(message, cause);
