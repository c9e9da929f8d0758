namespace Redoubt.Control.Status;

/// <summary>The values of <c>survives</c> in a status: the largest loss after which commits go on and all data can be read.</summary>
internal static class Losses
{
    public const string Zone = "Zone";

    /// <summary>Any one node, but not every zone.</summary>
    public const string Node = "Node";

    /// <summary>Any one storage copy, but not every node.</summary>
    public const string Copy = "Copy";

    /// <summary>Not even every copy.</summary>
    public const string Nothing = "Nothing";

    /// <summary>One of them in words, to follow "survives".</summary>
    public static string Describe(string loss) => loss switch
    {
        Zone => "the loss of a zone",
        Node => "the loss of a node",
        Copy => "the loss of a storage copy",
        _ => "no loss of storage",
    };
}
