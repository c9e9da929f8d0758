namespace Redoubt.Control.Status;

/// <summary>Roles of a cluster's processes.</summary>
public static class ProcessRoles
{
    /// <summary>The compute that writes.</summary>
    public const string Primary = "primary";

    /// <summary>A read-only compute.</summary>
    public const string Replica = "replica";

    public const string Storage = "storage";

    public const string Gateway = "gateway";
}
