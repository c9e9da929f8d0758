namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>The values of <c>redoubt.read_consistency</c>, and what a floor is good for, as pool/reads.c numbers them.</summary>
internal enum Freshness : byte
{
    Global,
    Session,
    Eventual,

    /// <summary>The request has no floor, and must take no snapshot.</summary>
    None,
}
