namespace Redoubt.Control.Postgres;

/// <summary>The role that is made with the cluster for the application.</summary>
public static class AppRole
{
    /// <summary>Its comment, by which it is found under any name.</summary>
    public const string Mark = "Owner of the application's database, made with the cluster by Redoubt.";

    /// <summary>The role that a masked branch creates for its clients when the cluster has none. A diff leaves out its grants.</summary>
    public const string OfMaskedBranch = "redoubt_masked";
}
