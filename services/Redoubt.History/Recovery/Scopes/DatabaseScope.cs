using Redoubt.History.Rows;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Scopes;

/// <summary>Plans the recovery of a whole database, and copies its properties from the shared catalogs.</summary>
internal static class DatabaseScope
{
    private const string Current = "(SELECT oid FROM pg_database WHERE datname = current_database())";

    public static async Task<RecoveryPlan> PlanAsync(Sessions sessions, RecoveryReport report, CancellationToken cancellation)
    {
        var objects = await sessions.Past.RowsAsync(
            $"SELECT classid, objid FROM pg_shdepend WHERE dbid = {Current} UNION SELECT 'pg_database'::regclass::oid, {Current}",
            CatalogObject.Read, cancellation);
        await Renames.FollowRolesAsync(sessions, objects, report, cancellation);

        // A dump assumes that the schema public exists, and would not drop it.
        if (await sessions.Past.ScalarAsync<bool>("SELECT to_regnamespace('public') IS NULL", cancellation))
        {
            await sessions.Live.ApplyAsync("DROP SCHEMA public", cancellation);
        }

        // The owner is set first, because a materialized view's refresh may need the rights of pg_database_owner.
        string? owner = await sessions.Past.ScalarAsync<string>(
            $"SELECT datdba::regrole::text FROM pg_database WHERE oid = {Current}", cancellation);
        await sessions.Live.ApplyAsync($"ALTER DATABASE {SqlText.Name(sessions.Live.Database)} OWNER TO {owner}", cancellation);
        var relations = (await TableCatalog.ReadAsync(sessions.Past, cancellation)).Values.OrderBy(table => table.Oid).ToList();
        var plan = new RecoveryPlan { IsDatabase = true };
        await plan.CreateAsync(
            sessions, relations.Where(table => table is { Kind: 'r' or 'p', Extension: null }).Select(table => table.Oid), cancellation);
        plan.Sequences.AddRange(relations.Where(table => table.Kind == 'S').Select(table => table.Oid));
        foreach (string name in await sessions.Past.TextsAsync(
            $"SELECT quote_ident(subname) FROM pg_subscription WHERE subdbid = {Current}", cancellation))
        {
            report.LeftOut.Add(new Leftover($"subscription {name}", null, "its slot is no longer at that point"));
        }

        return plan;
    }

    /// <summary>Copies the database's privileges, comment and settings, including the settings for single roles.</summary>
    public static async Task CopyPropertiesAsync(Sessions sessions, RecoveryReport report, CancellationToken cancellation)
    {
        var past = new CatalogObject(CatalogObject.Databases, await sessions.Past.ScalarAsync<uint>($"SELECT {Current}", cancellation));
        await Privileges.CopyAsync(sessions, past, await sessions.Live.ScalarAsync<uint>($"SELECT {Current}", cancellation), cancellation);
        foreach (var (oid, role, setting) in await sessions.Past.RowsAsync(
            "SELECT setrole::int8, pg_get_userbyid(setrole)::text, unnest(setconfig) "
            + $"FROM pg_db_role_setting WHERE setdatabase = {Current}",
            row => (row.GetInt64(0), row.GetString(1), row.GetString(2)), cancellation))
        {
            string whose = oid == 0
                ? "" : $"ROLE {SqlText.Name(await Renames.LiveRoleAsync(sessions, oid, role, cancellation) ?? role)} IN ";
            string sql = $"ALTER {whose}DATABASE {SqlText.Name(sessions.Live.Database)} {SetClause.For(setting)}";
            if (await sessions.Live.TryAsync([sql], cancellation) is { } refusal)
            {
                report.LeftOut.Add(new Leftover($"setting {setting.Split('=')[0]}", null, refusal.MessageText));
            }
        }
    }
}
