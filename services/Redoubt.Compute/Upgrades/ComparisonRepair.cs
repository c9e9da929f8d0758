using System.Text;
using Npgsql;
using Redoubt.Migration.Catalogs;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Compute.Upgrades;

/// <summary>Restores the <see cref="Comparisons"/> of objects, which pg_upgrade's restore has resolved without a search path.</summary>
internal static class ComparisonRepair
{
    /// <summary>
    /// Selects an object's name, operators and path, and a statement that defines it again without reading rows, if there is one.
    /// The texts are in hexadecimal UTF-8, because single-user mode converts no encoding.
    /// </summary>
    private static readonly string OldUses = $"""
        SELECT {string.Join(", ", "name operators path statement".Split(' ').Select(text => $"encode(convert_to({text}, 'UTF8'), 'hex')"))}
        FROM ({Comparisons.Uses}) uses LEFT JOIN LATERAL (
          SELECT overlay(pg_get_ruledef(r.oid) PLACING 'CREATE OR REPLACE' FROM 1 FOR 6) FROM pg_rewrite r
            WHERE (tableoid, oid) = (class, id) OR class = 'pg_class'::regclass AND ev_class = id AND ev_type = '1'
          UNION ALL SELECT overlay(pg_get_triggerdef(oid) PLACING 'CREATE OR REPLACE' FROM 1 FOR 6) FROM pg_trigger t
            WHERE (tableoid, oid) = (class, id) AND tgenabled = 'O'
              AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgname = t.tgname AND tgparentid <> 0 AND tgenabled <> 'O')
          UNION ALL SELECT pg_get_functiondef(oid) FROM pg_proc WHERE (tableoid, oid) = (class, id)
          UNION ALL SELECT format('ALTER POLICY %I ON %s%s%s', polname, polrelid::regclass,
              ' USING (' || pg_get_expr(polqual, polrelid) || ')', ' WITH CHECK (' || pg_get_expr(polwithcheck, polrelid) || ')')
            FROM pg_policy WHERE (tableoid, oid) = (class, id)) again (statement) ON true
        """;

    /// <param name="upgraded">A connection to one database of the new version.</param>
    /// <param name="askOld">Runs a query of four columns in that database of the old version.</param>
    /// <returns>The names of the objects that still use another operator.</returns>
    public static async Task<List<string>> RunAsync(
        NpgsqlConnection upgraded, Func<string, Task<List<string[]>>> askOld, CancellationToken cancellation)
    {
        if (await upgraded.TextsAsync($"{Comparisons.Exist}::text", cancellation) is ["false"])
        {
            return [];
        }

        var old = (await askOld(OldUses))
            .ConvertAll(row => Array.ConvertAll(row, hex => Encoding.UTF8.GetString(Convert.FromHexString(hex))));
        var changed = await ChangedAsync();
        foreach (string[] row in old.Where(row => changed.Contains(row[0]) && row[3].Length > 0))
        {
            try
            {
                string define = $"BEGIN PERFORM set_config('search_path', {Quote.Escaped(row[2])}, true); "
                    + $"EXECUTE {Quote.Escaped(row[3])}; END";
                await upgraded.TextsAsync($"DO {Quote.Escaped(define)}", cancellation);
            }
            catch (Npgsql.PostgresException e) when (!e.IsTransient)
            {
                // The object stays as it is, and the second comparison below reports it.
            }
        }

        return changed.Count == 0 ? changed : await ChangedAsync();

        async Task<List<string>> ChangedAsync()
        {
            var now = await upgraded.TableAsync($"SELECT name, operators FROM ({Comparisons.Uses}) u", cancellation);
            return [.. Comparisons.Changed(old.Select(row => (row[0], row[1])), now.Select(row => (row[0], row[1])))];
        }
    }
}
