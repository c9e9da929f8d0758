namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>What the first words of a statement suggest.</summary>
internal enum StatementKind
{
    Other,
    Read,

    /// <summary>Begins a transaction in the session's default mode.</summary>
    Begin,
    BeginReadOnly,

    /// <summary>Ends a transaction, and does nothing else.</summary>
    End,

    /// <summary><c>DISCARD ALL</c>, which a driver's pool sends in front of a statement.</summary>
    Reset,
}
