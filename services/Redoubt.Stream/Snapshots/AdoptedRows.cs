using System.Globalization;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Tables;

namespace Redoubt.Streaming.Snapshots;

/// <summary>
/// Proves that the changes of an adopted table are all of its rows, so that it needs no snapshot. A table has as many rows as its
/// inserts less its deletes only if it was empty before them. A table that was never rewritten still has the file named by its OID.
/// </summary>
internal static class AdoptedRows
{
    /// <param name="pin">A session at the pin, up to which the changes are committed.</param>
    /// <returns>The <see cref="TableState.Id"/> of each table that needs no snapshot.</returns>
    public static async Task<HashSet<string>> CompleteAsync(
        NpgsqlConnection pin, StreamDefinition stream, StreamState state, Admission admission, Dictionary<uint, TableLayout> layouts,
        CancellationToken cancellation)
    {
        var requests = new SnapshotRequests(stream);
        var complete = new HashSet<string>(StringComparer.Ordinal);
        foreach (var wanted in admission.Tables)
        {
            if (wanted.LiveIn(state) is { NetRows: >= 0 and { } rows, IsLeaving: false, Layout: { } layout } entry
                && !requests.IsDue(entry, wanted.Ancestors) && layouts.TryGetValue(entry.Oid, out var now) && layout.ChangeTo(now) is null
                && (wanted.Table.Kind == 'p' || (now.File == entry.Oid && await HasRowsAsync(pin, stream, entry.Oid, rows, cancellation))))
            {
                complete.Add(entry.Id);
            }
        }

        return complete;
    }

    private static async Task<bool> HasRowsAsync(
        NpgsqlConnection pin, StreamDefinition stream, uint oid, long rows, CancellationToken cancellation)
    {
        if (await Catalog.TablesAsync(pin, stream, cancellation, oid) is not [{ HasInvalidName: false } table, ..])
        {
            return false;
        }

        string count = $"SELECT count(*) FROM (SELECT FROM ONLY {table.Name.Quoted} LIMIT {rows + 1}) some_rows";
        return await pin.ValueAsync(count, cancellation) == rows.ToString(CultureInfo.InvariantCulture);
    }
}
