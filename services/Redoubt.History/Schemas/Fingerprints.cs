using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Schemas;

/// <summary>
/// A checksum of each object's definition, owner, grants and comment. The checksums use names, not OIDs, so they are the same in any
/// database with that schema.
/// </summary>
internal sealed class Fingerprints
{
    private readonly Dictionary<string, Print> _prints;

    private Fingerprints(IEnumerable<Print> prints) => _prints = prints.DistinctBy(print => print.Name).ToDictionary(print => print.Name);

    private IEnumerable<Print> Objects => _prints.Values.Where(print => print.Id.Catalog != 0);

    public static async Task<Fingerprints> ReadAsync(NpgsqlConnection session, CancellationToken cancellation) => new(
        await session.RowsAsync(
            FingerprintQuery.Text,
            row => new Print(row.GetString(0), row.GetString(1), (row.Oid(2), row.Oid(3)), row.GetInt32(4)),
            cancellation, 0));

    /// <summary>Whether a later state has all these objects unchanged. It may have more.</summary>
    public bool AreKeptIn(Fingerprints later) => Objects.All(print => later._prints.GetValueOrDefault(print.Name)?.Sum == print.Sum);

    /// <summary>The objects that a script to a later state may touch: all that differ, and the parts of what it may drop.</summary>
    /// <param name="later">Comes from a state with the same OIDs.</param>
    /// <param name="rebuilt">Objects that keep their OIDs there, and that the script may drop and create.</param>
    public List<string> Touched(Fingerprints later, IReadOnlySet<(uint, uint)> rebuilt)
    {
        var dropped = Objects.Where(print => rebuilt.Contains(print.Id)
            || later._prints.GetValueOrDefault(print.Name) is not { } now || (now.Id, now.Column) != (print.Id, print.Column));
        return
        [
            .. later.Objects.Except(Objects).Select(print => print.Name)
                .Union(dropped.SelectMany(print => (string[])[print.Name, FingerprintQuery.PartOf + print.Name]))
                .Order(StringComparer.Ordinal),
        ];
    }

    /// <summary>A query for the name of one of these objects whose checksum differs in the database that runs it.</summary>
    public string FirstOther(IReadOnlyList<string> names) =>
        $"SELECT max(name) FROM (VALUES\n      {string.Join(",\n      ", names.Select(name =>
            $"({SqlText.Literal(name)}, {SqlText.Literal(_prints.GetValueOrDefault(name)?.Sum)})"))}) e (name, sum)\n"
        + $"    LEFT JOIN (\n      {FingerprintQuery.Text.ReplaceLineEndings("\n      ")}) f USING (name)\n"
        + "    WHERE e.sum IS DISTINCT FROM f.sum";

    private sealed record Print(string Name, string Sum, (uint Catalog, uint Oid) Id, int Column);
}
