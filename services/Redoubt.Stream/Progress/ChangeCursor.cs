using System.Text.Json.Serialization;
using Redoubt.Wal;

namespace Redoubt.Streaming.Progress;

/// <summary>
/// A place among the changes of a transaction. It is found again by the WAL record of a change, which does not depend on what else
/// is published.
/// </summary>
/// <param name="Record">The WAL record of the last change.</param>
/// <param name="InRecord">Changes of that record so far: one record of <c>COPY</c> has many.</param>
/// <param name="Changes">Changes of the transaction so far, and so the number of the next.</param>
internal readonly record struct ChangeCursor(
    [property: JsonRequired] Lsn Record, [property: JsonRequired] int InRecord, [property: JsonRequired] long Changes)
{
    /// <summary>The place after one more change.</summary>
    public ChangeCursor After(Lsn record) => record > Record ? new(record, 1, Changes + 1) : new(Record, InRecord + 1, Changes + 1);

    public bool IsBeyond(in ChangeCursor other) => Record > other.Record || (Record == other.Record && InRecord > other.InRecord);
}
