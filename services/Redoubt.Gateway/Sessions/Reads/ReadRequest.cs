namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>A Query, or the messages up to a Sync: all that one ReadyForQuery answers, and so goes to one server.</summary>
internal record struct ReadRequest
{
    /// <summary>The request's size in bytes; 0 unless it is complete.</summary>
    public int Length { get; set; }

    /// <summary>Whether it is incomplete, and the client expects no answer before it has sent more.</summary>
    public bool IsArriving { get; set; }

    /// <summary>The kind of its first statement; null without one.</summary>
    public StatementKind? First { get; set; }

    /// <summary>Whether a statement is no <see cref="StatementKind.Read"/>.</summary>
    public bool HasOther { get; set; }

    /// <summary>Whether a statement may take a snapshot.</summary>
    public bool MayRead { get; set; }

    /// <summary>Whether the first statement that it executes rolls the transaction back.</summary>
    public bool RollsBack { get; set; }

    /// <summary>Whether it executes a statement, and does not only prepare or describe one.</summary>
    public bool Executes { get; set; }

    /// <summary>Whether a statement begins a transaction.</summary>
    public bool Begins { get; set; }

    /// <summary>Whether its last statement seems to end the transaction.</summary>
    public bool Ends { get; set; }

    /// <summary>Whether it binds a portal that it does not execute, and whose snapshot no other server has.</summary>
    public bool LeavesPortal { get; set; }

    /// <summary>See <see cref="StatementHint.Shape"/>.</summary>
    public int Shape { get; set; }
}
