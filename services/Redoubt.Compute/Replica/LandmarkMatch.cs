namespace Redoubt.Compute.Replica;

/// <summary>What a copy has in the place of a <see cref="Landmark"/>.</summary>
internal enum LandmarkMatch
{
    /// <summary>The same entry.</summary>
    Same,

    /// <summary>Another durable entry.</summary>
    Other,

    /// <summary>Nothing that it can show yet.</summary>
    Behind,

    /// <summary>Nothing any more.</summary>
    Trimmed,
}
