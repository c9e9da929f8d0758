using Npgsql;
using NpgsqlTypes;
using Redoubt.Streaming.Events.Values;

namespace Redoubt.Streaming.Events;

/// <summary>Resolves type OIDs through domains and arrays. It forgets none: a type may be dropped before its last change.</summary>
internal sealed class TypeCatalog
{
    /// <summary><c>FirstGenbkiObjectId</c> in transam.h: types below it never change.</summary>
    private const uint FirstChangingOid = 10_000;

    // A type is known by its output function: a user's own type may be called "date", and an extension's lives in any schema.
    private static readonly string TypesSql = $"""
        WITH RECURSIVE wanted(oid) AS (
            SELECT oid FROM pg_catalog.pg_type
            WHERE oid = ANY ($1) OR typnamespace = 'pg_catalog'::pg_catalog.regnamespace AND typname = ANY ($2)
            UNION
            SELECT CASE t.typtype WHEN 'd' THEN t.typbasetype ELSE t.typelem END FROM pg_catalog.pg_type t JOIN wanted USING (oid))
        SELECT t.oid, {Transcoder.Name("t.typname")}, p.prosrc, t.typbasetype, t.typtypmod, t.typelem, t.typdelim::int,
               ARRAY(SELECT {Transcoder.Name("enumlabel")} FROM pg_catalog.pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder)
        FROM wanted JOIN pg_catalog.pg_type t USING (oid) JOIN pg_catalog.pg_proc p ON p.oid = t.typoutput
        """;

    private readonly Dictionary<uint, CatalogType> _types = [];
    private readonly Dictionary<uint, TypeMessage> _announced = [];

    public void Learn(TypeMessage type) => _announced[type.Id] = type;

    public async Task LoadAsync(NpgsqlConnection connection, IEnumerable<uint> types, CancellationToken cancellationToken)
    {
        uint[] wanted = [.. types.Where(type => type >= FirstChangingOid || !_types.ContainsKey(type)).Distinct()];
        if (wanted.Length == 0)
        {
            return;
        }

        string[] baseNames = [.. wanted.Select(BuiltInBaseOf).OfType<string>()];
        await using var command = new NpgsqlCommand(TypesSql, connection);
        command.Parameters.Add(new NpgsqlParameter { NpgsqlDbType = NpgsqlDbType.Array | NpgsqlDbType.Oid, Value = wanted });
        command.Parameters.Add(new NpgsqlParameter { Value = baseNames });
        await using var rows = await command.ExecuteReaderAsync(cancellationToken);
        foreach (object[] row in await new Transcoder(connection).RowsAsync(rows, cancellationToken))
        {
            _types[(uint)row[0]] = new CatalogType(
                (string)row[1], (string)row[2], (uint)row[3], (int)row[4], (uint)row[5], (int)row[6], (string[])row[7]);
        }
    }

    /// <summary>How a column of a type that has been loaded is written.</summary>
    public ColumnType Resolve(uint oid, int modifier, bool isKey)
    {
        if (!_types.TryGetValue(oid, out var type))
        {
            return ResolveDropped(oid, isKey);
        }

        if (type.Base != 0)
        {
            return Resolve(type.Base, type.BaseModifier, isKey);
        }

        return type.Output switch
        {
            "array_out" => new ColumnType(ValueKind.Array)
            {
                Element = Resolve(type.Element, modifier, isKey),
                Delimiter = (byte)_types[type.Element].Delimiter,
            },

            // A key's bytes choose its partition, so they must not change with the labels.
            "enum_out" when !isKey => new ColumnType(ValueKind.Enum) { Labels = type.Labels },
            _ => ColumnType.Of(type.Output, modifier, isKey),
        };
    }

    private string? BuiltInBaseOf(uint oid) => _announced.GetValueOrDefault(oid) is { Schema: "pg_catalog" } type ? type.Name : null;

    /// <summary>Resolves a type that was dropped before it was ever loaded. Only the name of its base type is known.</summary>
    private ColumnType ResolveDropped(uint oid, bool isKey)
    {
        string? baseName = BuiltInBaseOf(oid);
        uint builtIn = _types.FirstOrDefault(type => type.Key < FirstChangingOid && type.Value.Name == baseName).Key;
        if (builtIn != 0)
        {
            // The domain's modifier went with it. A guess could turn milliseconds into microseconds.
            var type = Resolve(builtIn, -1, isKey);
            return type.DependsOnModifier ? new ColumnType(ValueKind.Unknown) : type;
        }

        return new ColumnType(_announced.GetValueOrDefault(oid)?.Name switch
        {
            "hstore" => ValueKind.Hstore,
            "ltree" => ValueKind.Ltree,
            null or ['_', ..] => ValueKind.Unknown,
            _ => ValueKind.String,
        });
    }

    private sealed record CatalogType(
        string Name, string Output, uint Base, int BaseModifier, uint Element, int Delimiter, string[] Labels);
}
