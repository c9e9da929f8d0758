using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Wire;

/// <summary>The gateway or PostgreSQL refuses a connection; the client gets <see cref="Response"/>.</summary>
internal sealed class RefusedException : Exception
{
    public RefusedException(string sqlState, string message)
        : base(message) => (SqlState, Response) = (sqlState, ErrorResponse.Fatal(sqlState, message));

    /// <summary>PostgreSQL's own ErrorResponse.</summary>
    public RefusedException(Message error)
        : base(ErrorResponse.Field(error.Body, 'M'))
    {
        SqlState = ErrorResponse.Field(error.Body, 'C') ?? "";
        Routine = ErrorResponse.Field(error.Body, 'R');
        Response = error.Bytes;
    }

    public string SqlState { get; }

    /// <summary>The function of PostgreSQL that raised the error; null for the gateway's own.</summary>
    public string? Routine { get; }

    /// <summary>The whole ErrorResponse.</summary>
    public byte[] Response { get; init; }
}
