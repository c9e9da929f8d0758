namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>A Query, or the messages up to a Sync: all that one ReadyForQuery answers, and so goes to one server.</summary>
internal record struct ReadRequest
{
    /// <summary>Its bytes; 0 unless it is complete.</summary>
    public int Length { get; set; }

    /// <summary>Whether it is incomplete, and the client expects no answer before it has sent more.</summary>
    public bool IsArriving { get; set; }

    /// <summary>Of its first statement; null without one.</summary>
    public StatementKind? First { get; set; }

    /// <summary>Whether a statement is no <see cref="StatementKind.Read"/>.</summary>
    public bool HasOther { get; set; }

    /// <summary>Whether a statement may take a snapshot.</summary>
    public bool MayRead { get; set; }

    /// <summary>Whether all of its statements, and at least one, are <see cref="StatementKind.End"/>.</summary>
    public bool IsEnd { get; set; }

    /// <summary>See <see cref="StatementHint.Shape"/>.</summary>
    public int Shape { get; set; }
}
