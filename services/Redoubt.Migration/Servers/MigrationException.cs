namespace Redoubt.Migration.Servers;

/// <summary>A step of an import or export failed. The message is one sentence for the user, and holds no password.</summary>
public sealed class MigrationException(string message, Exception? cause = null) : Exception(message, cause);
