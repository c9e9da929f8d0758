using System.Net.Sockets;
using System.Security.Authentication;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;

namespace Redoubt.Streaming;

/// <summary>Translates errors of PostgreSQL and the network into a <see cref="StreamException"/>.</summary>
internal static class Failures
{
    /// <summary>The advice where nothing else helps.</summary>
    public const string BeginAgain = "delete the stream, and create it again with an empty destination";

    /// <returns>Null for an unexpected error.</returns>
    public static StreamException? Of(Exception error, StreamDefinition stream) => error switch
    {
        StreamException known => known,
        PostgresException { SqlState: PostgresErrorCodes.InvalidCatalogName } => DatabaseMissing(stream),

        // The SQLSTATE classes 22 (data exception) and 54 (program limit exceeded): a value has no text, or its text exceeds 1 GB.
        PostgresException { SqlState: ['2', '2', ..] or ['5', '4', ..] } e => new(
            e.SqlState[0] == '2' ? StreamReasons.TableUnsupported : StreamReasons.EventTooLarge,
            $"PostgreSQL cannot send a row ({TextOf(e)}{(e.Where is { } place ? $"; {place.ReplaceLineEndings(" ")}" : "")}); "
            + "correct the data.",
            e),

        // The decoder's copy, after the primary has vacuumed its catalogs. PostgreSQL's words would read like a lost slot.
        PostgresException { SqlState: PostgresErrorCodes.ObjectNotInPrerequisiteState } e
            when e.MessageText.StartsWith("can no longer ", StringComparison.Ordinal) =>
            new(StreamReasons.DatabaseUnavailable, "The reader's copy of the slot is out of date, so the stream makes a new one.", e),
        _ when IsOfConnection(error) => new(StreamReasons.DatabaseUnavailable, $"The database is unavailable: {TextOf(error)}.", error),
        _ => null,
    };

    /// <summary>Whether the error is a row that cannot be published. Every retry fails too, even after the row is corrected.</summary>
    public static bool IsOfRow(Exception error, StreamDefinition stream) => Of(error, stream)
        is { Reason: StreamReasons.EventTooLarge } or { Reason: StreamReasons.TableUnsupported, InnerException: PostgresException };

    /// <summary>Whether a server or the connection to it has failed.</summary>
    public static bool IsOfConnection(Exception error) =>
        error is NpgsqlException or IOException or SocketException or TimeoutException or AuthenticationException;

    /// <summary>The cause, on one line and without a final period.</summary>
    public static string TextOf(Exception error) =>
        (error is PostgresException e ? e.MessageText : error.GetBaseException().Message).ReplaceLineEndings(" ").TrimEnd('.');

    public static StreamException DatabaseMissing(StreamDefinition stream) => new(
        StreamReasons.DatabaseMissing, $"The database {UserText.Quote(stream.Database)} does not exist; create it, or delete the stream.");

    public static StreamException DatabaseRenamed(StreamDefinition stream) => new(
        StreamReasons.DatabaseMissing,
        $"The stream's database is no longer called {UserText.Quote(stream.Database)}; give it that name back, or delete the stream.");

    public static StreamException SlotLost(StreamDefinition stream, string why) => new(
        StreamReasons.SlotLost, $"The replication slot {stream.Slot} is lost ({why.TrimEnd('.')}); {BeginAgain}.");
}
