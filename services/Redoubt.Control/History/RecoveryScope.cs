namespace Redoubt.Control.History;

/// <summary>What <c>recover</c> brings back.</summary>
public enum RecoveryScope
{
    /// <summary>One or more tables.</summary>
    Table,

    /// <summary>A schema with all that it held.</summary>
    Schema,

    Database,
}
