namespace Redoubt.Control.Imports;

/// <summary>Which way the data moves. The server that it leaves is the source, and the other one the target.</summary>
public enum ImportDirection
{
    /// <summary>From the other server into this cluster.</summary>
    Import,

    /// <summary>From this cluster into the other server.</summary>
    Export,
}
