namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>What the first words of a statement suggest.</summary>
internal enum StatementKind
{
    Other,
    Read,

    /// <summary>Begins a transaction in the session's default mode.</summary>
    Begin,
    BeginReadOnly,

    /// <summary>Commits a transaction, and reads nothing.</summary>
    End,

    /// <summary>Rolls a whole transaction back, and reads nothing.</summary>
    Rollback,

    /// <summary><c>DISCARD ALL</c>, which a driver's pool sends in front of a statement.</summary>
    Reset,
}
