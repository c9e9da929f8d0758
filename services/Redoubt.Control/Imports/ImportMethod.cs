namespace Redoubt.Control.Imports;

/// <summary>How the data moves.</summary>
public enum ImportMethod
{
    /// <summary>A dump and logical replication.</summary>
    Logical,

    /// <summary>A base backup and the WAL stream; only inwards.</summary>
    Physical,
}
