using System.Globalization;
using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Diff;

/// <summary>A large object whose contents, owner or grants differ.</summary>
/// <param name="Change"><c>created</c>, <c>dropped</c> or <c>changed</c>.</param>
internal sealed record LargeObjectChange(uint Oid, string Change)
{
    /// <summary>The bytes in a page of <c>pg_largeobject</c> (LOBLKSIZE).</summary>
    private const int PageBytes = 2048;

    private bool HasOtherGrants { get; init; }

    public static async Task<List<LargeObjectChange>> ReadAsync(RowReader reader, ChangedBlocks changed, CancellationToken cancellation)
    {
        uint[] catalogs = [TableCatalog.LargeObjectPages, TableCatalog.LargeObjects];
        var (earlier, later) = await reader.BothAsync(state => TableCatalog.ReadAsync(state, catalogs, cancellation));
        SortedDictionary<uint, LargeObjectChange> found = [];
        foreach (uint catalog in catalogs)
        {
            var pair = new TablePair(earlier[catalog], later[catalog]);
            await foreach (var (before, after) in reader.ReadAsync(pair, changed, cancellation))
            {
                uint oid = uint.Parse((after ?? before)!.Values[0]!, CultureInfo.InvariantCulture);
                found[oid] = catalog == TableCatalog.LargeObjectPages
                    ? new LargeObjectChange(oid, "changed")
                    : new LargeObjectChange(oid, StatePair.ChangeOf(before, after) ?? "changed")
                    {
                        HasOtherGrants = after is not null && before?.Values[2] != after.Values[2],
                    };
            }
        }

        return [.. found.Values];
    }

    /// <summary>Writes the statements that make the change. They write the whole object again, not only the pages that differ.</summary>
    public async Task WriteAsync(TextWriter script, RowReader reader, CancellationToken cancellation)
    {
        if (Change == "dropped")
        {
            await script.WriteAsync($"SELECT lo_unlink('{Oid}');\n", cancellation);
            return;
        }

        var (owner, acl) = (await reader.After.RowsAsync(
            $"SELECT lomowner::regrole::text, lomacl IS NOT NULL FROM pg_largeobject_metadata WHERE oid = '{Oid}'",
            row => (row.GetString(0), row.GetBoolean(1)), cancellation))[0];
        if (HasOtherGrants)
        {
            throw Schemas.Rehearsal.Refusal($"large object {Oid}", acl ? "it has new grants" : "it has lost its grants");
        }

        // 131072 is INV_WRITE.
        await script.WriteAsync(
            $"SELECT {(Change == "created" ? $"lo_create('{Oid}')" : $"lo_truncate(lo_open('{Oid}', 131072), 0)")};\n"
            + $"ALTER LARGE OBJECT {Oid} OWNER TO {owner};\n", cancellation);
        await using var command = reader.After.Command(
            $"SELECT pageno::int8 * {PageBytes}, encode(data, 'hex') FROM pg_largeobject WHERE loid = '{Oid}' ORDER BY pageno");
        await using var pages = await command.ExecuteReaderAsync(cancellation);
        while (await pages.ReadAsync(cancellation))
        {
            await script.WriteAsync($"SELECT lo_put('{Oid}', {pages.GetInt64(0)}, decode('{pages.GetString(1)}', 'hex'));\n", cancellation);
        }
    }
}
