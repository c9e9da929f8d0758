using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Schemas;

/// <summary>
/// Gives each object of the rehearsal copy the name and schema that its OID has in the later state. An object that is to be dropped gets a
/// temporary name if another takes its name. Afterwards equal names mean the same object.
/// </summary>
internal sealed class Renames(Rehearsal copy, CancellationToken cancellation)
{
    /// <summary>Tables come before sequences, because a table takes its own sequences to another schema.</summary>
    private const string Objects = """
        WITH schemas AS (SELECT * FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'),
        relations AS (SELECT c.*, nspname FROM pg_class c JOIN schemas n ON n.oid = relnamespace),
        objects (kind, catalog, oid, part, scope, name, place, rank) AS (
          SELECT 'SCHEMA', 'pg_namespace'::regclass::oid, oid, 0, 0::oid, nspname, pg_get_userbyid(nspowner), 0 FROM schemas
          UNION ALL SELECT CASE WHEN relkind IN ('i', 'I') THEN 'INDEX' ELSE 'TABLE' END, 'pg_class'::regclass, oid, 0, relnamespace,
            relname, nspname, (relkind = 'S')::int4 FROM relations WHERE relkind <> 'c'
          UNION ALL SELECT 'TYPE', t.tableoid, t.oid, 0, typnamespace, typname, nspname, (typtype = 'm')::int4
            FROM pg_type t JOIN schemas n ON n.oid = typnamespace
            WHERE typarray <> 0 AND (typrelid = 0 OR typrelid IN (SELECT oid FROM relations WHERE relkind = 'c'))
          UNION ALL SELECT 'ROUTINE', p.tableoid, p.oid, 0, pronamespace, proname, nspname, 0
            FROM pg_proc p JOIN schemas n ON n.oid = pronamespace
          UNION ALL SELECT CASE relkind WHEN 'c' THEN 'ATTRIBUTE' ELSE 'COLUMN' END, 'pg_class'::regclass, attrelid, attnum, attrelid,
            attname, '', 0 FROM pg_attribute JOIN relations c ON c.oid = attrelid
            WHERE relkind NOT IN ('i', 'I', 'S') AND attnum > 0 AND NOT attisdropped AND attinhcount = 0 AND reloftype = 0
          UNION ALL SELECT 'CONSTRAINT', k.tableoid, k.oid, 0, conrelid, conname, '', 0
            FROM pg_constraint k JOIN relations c ON c.oid = conrelid WHERE contype IN ('c', 'n', 'f') AND coninhcount = 0)
        SELECT kind, catalog, oid, part, scope, name::text, place::text FROM objects o
        WHERE NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid) = (o.catalog, o.oid) AND deptype = 'e')
        ORDER BY rank, oid, part
        """;

    private const uint Relations = 1259;

    private readonly Dictionary<(uint, uint, int), string> _names = [];

    public async Task RunAsync(NpgsqlConnection later)
    {
        var (before, after) = (await ReadAsync(copy.Session), await ReadAsync(later));
        await RenameAsync(before, after, kind => kind is "SCHEMA");
        var known = before.Select(one => one.Id).ToHashSet();
        await copy.RunAsync(
            after.Where(one => one.Kind == "SCHEMA" && !known.Contains(one.Id)).Select(schema => new Step(
                $"schema {schema.Name}", $"CREATE SCHEMA {SqlText.Name(schema.Name)} AUTHORIZATION {SqlText.Name(schema.Place)}")),
            cancellation);
        await RenameAsync(before, after, kind => kind is not "SCHEMA");
    }

    private Task<List<Named>> ReadAsync(NpgsqlConnection session) => session.RowsAsync(
        Objects,
        row => new Named(
            row.GetString(0), (row.Oid(1), row.Oid(2), row.GetInt32(3)), row.Oid(4), row.GetString(5), row.GetString(6)),
        cancellation);

    private async Task RenameAsync(List<Named> before, List<Named> after, Func<string, bool> chosen)
    {
        var earlier = before.Where(one => chosen(one.Kind)).ToDictionary(one => one.Id);
        var later = after.Where(one => chosen(one.Kind)).ToDictionary(one => one.Id);
        var arriving = later.Values.Where(now => earlier.GetValueOrDefault(now.Id) is not { } then || then.Differs(now)).ToList();
        var wanted = arriving.ToLookup(now => now.Slot);
        foreach (var then in earlier.Values)
        {
            var rivals = wanted[then.Slot].Where(rival => rival.Id != then.Id);
            bool yields = later.GetValueOrDefault(then.Id) is { } now
                ? then.Differs(now) && (rivals.Any() || (then.Scope != now.Scope && then.Name != now.Name))
                : rivals.Any(rival => then.Kind is not ("INDEX" or "CONSTRAINT") || earlier.ContainsKey(rival.Id));
            if (yields)
            {
                await RenameAsync(then, $"redoubt_old_{then.Id.Oid}{(then.Id.Part > 0 ? $"_{then.Id.Part}" : "")}");
            }
        }

        var moving = arriving.Where(now => earlier.ContainsKey(now.Id)).Select(now => (Then: earlier[now.Id], Now: now)).ToList();
        foreach (var (then, now) in moving.Where(move => move.Then.Scope != move.Now.Scope && move.Then.Kind != "INDEX"))
        {
            var step = await AlterAsync(then, $"SET SCHEMA {SqlText.Name(now.Place)}");
            string needed =
                $"(pg_identify_object({then.Id.Catalog}, {then.Id.Oid}, 0)).schema <> quote_ident({SqlText.Literal(now.Place)})";
            await copy.RunAsync([step with { Needed = needed }], cancellation);
        }

        foreach (var (then, now) in moving.Where(move => _names.GetValueOrDefault(move.Then.Id, move.Then.Name) != move.Now.Name))
        {
            await RenameAsync(then, now.Name);
        }
    }

    private async Task RenameAsync(Named one, string name)
    {
        string part = one.IsPart ? $"{one.Kind} {SqlText.Name(_names.GetValueOrDefault(one.Id, one.Name))} " : "";
        await copy.RunAsync(
            [await AlterAsync(one, $"RENAME {part}TO {SqlText.Name(name)}{(one.Kind == "ATTRIBUTE" ? " CASCADE" : "")}")], cancellation);
        _names[one.Id] = name;
    }

    private async Task<Step> AlterAsync(Named one, string clause)
    {
        var (catalog, oid) = one.IsPart ? (Relations, one.Scope) : (one.Id.Catalog, one.Id.Oid);
        string? identity = await copy.Session.ScalarAsync<string>(
            $"SELECT (pg_identify_object({catalog}, {oid}, 0)).identity", cancellation);
        string kind = one switch { { Kind: "ATTRIBUTE" } => "TYPE", { IsPart: true } => "TABLE", _ => one.Kind };
        return new Step($"{kind.ToLowerInvariant()} {identity}", $"ALTER {kind} {identity} {clause}");
    }

    /// <param name="Kind">The key word of <c>ALTER</c>, or of a part's <c>RENAME</c>.</param>
    /// <param name="Id">As in <c>pg_depend</c>.</param>
    /// <param name="Scope">The OID of its schema, or of a part's table.</param>
    /// <param name="Name">Not quoted.</param>
    /// <param name="Place">Its schema's name. For a schema, the owner's name.</param>
    private sealed record Named(string Kind, (uint Catalog, uint Oid, int Part) Id, uint Scope, string Name, string Place)
    {
        public bool IsPart => Kind is "COLUMN" or "ATTRIBUTE" or "CONSTRAINT";

        /// <summary>Two objects with the same slot may collide. Schemas do not count, because objects pass through them.</summary>
        public (string, uint, string) Slot => (Kind is "INDEX" or "TYPE" ? "TABLE" : Kind, IsPart ? Scope : 0, Name);

        public bool Differs(Named other) => (Scope, Name) != (other.Scope, other.Name);
    }
}
