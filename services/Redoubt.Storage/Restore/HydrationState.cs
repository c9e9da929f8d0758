namespace Redoubt.Storage.Restore;

/// <summary>Whether a segment's page store still lacks pages of the volume that it is made from.</summary>
internal sealed class HydrationState
{
    private volatile Hydration? _current;

    /// <summary>A branch lacks the pages that its parent lacks; null: this is no branch's.</summary>
    public HydrationState? Parent { get; set; }

    /// <summary>What fills this segment's store; null: nothing does.</summary>
    public Hydration? Own => _current is { IsDone: false } current ? current : null;

    /// <summary>Null: nothing is missing, here or in an ancestor.</summary>
    public Hydration? Current
    {
        get => Own ?? Parent?.Current;
        set => _current = value;
    }
}
