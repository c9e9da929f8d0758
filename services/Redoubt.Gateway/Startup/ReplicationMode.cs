namespace Redoubt.Gateway.Startup;

/// <summary>The startup parameter <c>replication</c>.</summary>
internal enum ReplicationMode
{
    None,
    Physical,
    Logical,
}
