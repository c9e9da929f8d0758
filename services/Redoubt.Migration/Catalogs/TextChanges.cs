using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Catalogs;

/// <summary>
/// Finds what another major version would misread in one database, because it folds case, classifies characters or stems differently.
/// docs/internals/major-upgrade.md lists the changes.
/// </summary>
internal sealed partial class TextChanges
{
    private const string DefaultCollation = "100";

    private const string Locale = """
        SELECT coalesce(j ->> 'datlocprovider', 'c'), j ->> 'datlocale', datctype::text, (pg_encoding_max_length(encoding) = 1)::text,
               (pg_encoding_to_char(encoding) = 'UTF8')::text,
               (SELECT string_agg(oid::text, ' ') FROM pg_collation k WHERE collprovider = 'b' AND to_jsonb(k) ->> 'colllocale' <> 'C')
          FROM pg_database d, to_jsonb(d) j WHERE datname = current_database()
        """;

    /// <summary>An index's OID or nothing, a description, expressions, and the names of operator classes or types.</summary>
    private const string Candidates = """
        SELECT indexrelid::text, indexrelid::regclass::text, concat(indexprs, indpred),
               concat((SELECT string_agg(CASE WHEN key = 0 AND opcintype = 'tsvector'::regtype THEN 'tsvector' ELSE
                                         CASE WHEN o.oid >= 16384 THEN opcname::text END END, ' ')
                         FROM unnest(indclass::oid[], indkey::int2[]) k (class, key) JOIN pg_opclass o ON o.oid = class))
          FROM pg_index JOIN pg_class c ON c.oid = indexrelid
         WHERE indexrelid >= 16384 AND relkind = 'i' AND relpersistence = 'p'
           AND (indexprs IS NOT NULL OR indpred IS NOT NULL OR 16384 <= ANY (indclass::oid[]))
        UNION ALL SELECT '', format('check %I of %s', conname,
                CASE conrelid WHEN 0 THEN contypid::regtype::text ELSE conrelid::regclass::text END),
               conbin::text, '' FROM pg_constraint WHERE oid >= 16384 AND contype = 'c' AND conislocal
        UNION ALL SELECT '', format('the partition key of %s', partrelid::regclass), concat(partexprs),
               concat((SELECT string_agg(opcname, ' ') FROM pg_opclass WHERE oid >= 16384 AND oid = ANY (partclass::oid[])
                   AND opcname ~ 'citext'))
          FROM pg_partitioned_table
        UNION ALL SELECT '', format('column %s.%I', attrelid::regclass, attname), concat(CASE attgenerated WHEN 's' THEN adbin END),
               CASE WHEN atttypid = ANY (types) THEN 'tsvector' ELSE '' END
          FROM (SELECT ARRAY(SELECT oid FROM pg_type
                  WHERE ARRAY[oid, typbasetype, typelem] && ARRAY['tsvector'::regtype::oid, 'tsquery'::regtype])) t (types),
               pg_attribute JOIN pg_class c ON c.oid = attrelid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
         WHERE attrelid >= 16384 AND relkind IN ('r', 'm') AND relpersistence = 'p' AND attnum > 0 AND NOT attisdropped
           AND (attgenerated = 's' OR atttypid = ANY (types))
        """;

    /// <summary>A function that is not written in C counts as everything that its source names.</summary>
    private const string Functions = """
        SELECT p.oid::text, proname::text, CASE WHEN p.oid >= 16384 AND lanname NOT IN ('c', 'internal')
                                                THEN coalesce(pg_get_function_sqlbody(p.oid), prosrc) ELSE '' END
          FROM pg_proc p JOIN pg_language l ON l.oid = prolang
        """;

    private readonly HashSet<string> _builtinCollations;
    private readonly bool _stems, _search, _ltree, _unicode;
    private Dictionary<string, string[]> _functions = [];
    private ILookup<string, string> _sources = Array.Empty<string>().ToLookup(name => name);

    private TextChanges(int older, int newer, bool hasOtherUnicode, string[] locale)
    {
        string provider = locale[0];
        bool isSingleByte = locale[3] == "true";
        bool isBuiltin = provider == "b" && locale[1] != "C";
        bool isAscii = provider != "i" && !isBuiltin && locale[2] is "C" or "POSIX";
        bool isTurkish = locale[2].StartsWith("tr", StringComparison.Ordinal) || locale[2].StartsWith("az", StringComparison.Ordinal);
        _stems = newer >= 18;
        _unicode = hasOtherUnicode && locale[4] == "true";
        _builtinCollations = [.. locale[5].Split(' '), isBuiltin ? DefaultCollation : ""];
        _search = (_stems && older < 19 && !isAscii && (provider != "c" || (isSingleByte && isTurkish))) || ChangesDefault;
        _ltree = (_stems && older < 18 && !isAscii && (provider != "c" || !isSingleByte)) || ChangesDefault;
    }

    /// <summary>Whether the default collation uses PostgreSQL's own Unicode tables, and those have changed.</summary>
    private bool ChangesDefault => _unicode && _builtinCollations.Contains(DefaultCollation);

    /// <summary>The affected objects. <c>Index</c> is an index's OID, and empty for stored values and rules.</summary>
    public static async Task<List<(string Index, string Name)>> FindAsync(
        NpgsqlConnection connection, int from, int to, bool hasOtherUnicode, CancellationToken cancellation)
    {
        if (from == to)
        {
            return [];
        }

        string[] locale = (await connection.TableAsync(Locale, cancellation))[0];
        var changes = new TextChanges(Math.Min(from, to), Math.Max(from, to), hasOtherUnicode, locale);
        var candidates = await connection.TableAsync(Candidates, cancellation);
        if (candidates.Exists(row => row[2].Length > 0))
        {
            var functions = await connection.TableAsync(Functions, cancellation);
            changes._functions = functions.ToDictionary(row => row[0]);
            changes._sources = functions.Where(row => row[2].Length > 0)
                .ToLookup(row => row[1], row => row[2], StringComparer.OrdinalIgnoreCase);
        }

        return [.. candidates.Where(row => changes.MayHoldStems(row) || changes.AffectsClasses(row[3]) || changes.AffectsCalls(row[2]))
            .Select(row => (row[0], row[1]))];
    }

    /// <summary>A column that is not generated may hold stems: nothing records which text search configuration has filled it.</summary>
    private bool MayHoldStems(string[] candidate) => _stems && candidate is ["", _, "", "tsvector"];

    private bool AffectsClasses(string names) => (_search && SearchClass().IsMatch(names))
        || (_ltree && names.Contains("ltree", StringComparison.Ordinal))
        || (ChangesDefault && names.Contains("citext", StringComparison.Ordinal));

    private bool AffectsCalls(string expression) => Call().Matches(expression).Any(call =>
        _functions.TryGetValue(call.Groups[1].Value, out string[]? function)
        && Affects(function[1], function[2], _builtinCollations.Contains(call.Groups[2].Value), call.Groups[3].Success));

    /// <param name="source">The function's source; empty for one in C. It may use other collations than those of the arguments.</param>
    /// <param name="isBuiltin">Whether the arguments have a collation of the builtin provider.</param>
    /// <param name="isSimple">Whether the first argument is the text search configuration <c>simple</c>, which has no stemmer.</param>
    private bool Affects(string name, string source, bool isBuiltin, bool isSimple)
    {
        string text = source.Length > 0 ? Reachable(source) : name;
        isBuiltin |= source.Length > 0 && (ChangesDefault || BuiltinCollation().IsMatch(text));
        return (_stems && (source.Length > 0 ? StemmingCall().IsMatch(text) : !isSimple && StemmingCall().IsMatch(name + "(")))
            || (_search && SearchFunction().IsMatch(text))
            || (_unicode && UnicodeFunction().IsMatch(text))
            || (_unicode && isBuiltin && CaseFunction().IsMatch(text));
    }

    /// <summary>A source together with those of the functions that it names, however indirectly.</summary>
    private string Reachable(string source)
    {
        var sources = new List<string> { source };
        var seen = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        for (int i = 0; i < sources.Count; i++)
        {
            sources.AddRange(CalledName().Matches(sources[i]).Select(name => name.Groups[1].Value).Where(seen.Add)
                .SelectMany(name => _sources[name]));
        }

        return string.Join('\n', sources);
    }

    /// <summary>A function or operator in a <c>pg_node_tree</c>, the collation of its arguments, and <c>simple</c> (OID 3748).</summary>
    [GeneratedRegex(@":(?:op)?funcid (\d+)(?: :\w+ \w+)*? :inputcollid (\d+)"
        + @"( :args \(\{CONST :consttype 3734 [^{}]* :constvalue \d+ \[ (?:-92|164) 14 0 0 )?")]
    private static partial Regex Call();

    [GeneratedRegex(@"\b(\w+)""?\s*\(")]
    private static partial Regex CalledName();

    /// <summary>18 and 19 have new Snowball stemmers, and both change English and German words.</summary>
    [GeneratedRegex(
        @"(?:(?<!array_)to_tsvector|to_tsquery|\bts_(?:match_t[tq]|lexize|headline))""?\s*\((?!\s*'(?:pg_catalog\.)?simple')",
        RegexOptions.IgnoreCase)]
    private static partial Regex StemmingCall();

    [GeneratedRegex("trgm|tsvector")]
    private static partial Regex SearchClass();

    [GeneratedRegex(
        @"to_tsvector|to_tsquery|\bts_(?:match_t[tq]|lexize|headline)\b|\bshow_trgm\b|similarity(?:_\w+)?\b", RegexOptions.IgnoreCase)]
    private static partial Regex SearchFunction();

    [GeneratedRegex(@"\b(?:normalize|is_normalized|normalized|unicode_assigned|unicode_version)\b", RegexOptions.IgnoreCase)]
    private static partial Regex UnicodeFunction();

    [GeneratedRegex(
        @"\b(?:lower|upper|initcap|casefold|substring|regexp_\w+|\w*regex(?:eq|ne)|\w*icn?like|ilike|similar|citext_\w+)\b|~",
        RegexOptions.IgnoreCase)]
    private static partial Regex CaseFunction();

    [GeneratedRegex("pg_c_utf8|pg_unicode_fast", RegexOptions.IgnoreCase)]
    private static partial Regex BuiltinCollation();
}
