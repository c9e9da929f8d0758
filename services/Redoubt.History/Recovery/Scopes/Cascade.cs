using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Scopes;

/// <summary>Adds to a plan the columns that its replaced tables have lost, and what was dropped together with any of its objects.</summary>
internal sealed class Cascade(Sessions sessions, RecoveryPlan plan, RecoveryReport report, CancellationToken cancellation)
{
    /// <summary>Extends the plan, or for a copy only reports what else is gone. Call it before the past state is changed.</summary>
    /// <param name="others">Dropped objects besides the plan's tables.</param>
    public async Task AddAsync(IEnumerable<CatalogObject> others, IRecoveryHost host)
    {
        var all = plan.AllTables;
        var present = await TableCatalog.ReadAsync(sessions.Live, all.Members.Select(table => table.Oid), cancellation);
        var dropped = Family.Union(plan.Created.Select(table => table.Family).Concat(plan.Replaced.Select(table => table.Family))
            .Where(family => !present.ContainsKey(family.Root.Oid)));
        plan.Columns.UnionWith(LostColumns(plan.AllReplaced, present.Values));
        foreach (var (then, again) in plan.Replaced.Where(table => !present.ContainsKey(table.Family.Root.Oid)))
        {
            plan.Columns.UnionWith(LackedColumns(then, await Family.ReadAsync(sessions.Live, again.Oid, cancellation)));
        }

        var parts = await dropped.PartsAsync(sessions.Past, cancellation);
        var taken = await Dependents.ReadAsync(sessions, [.. parts, .. others, .. plan.Columns], cancellation);

        // A dropped table stands for its columns and parts, but one that was created again does not bring them.
        var ofColumns = await Dependents.ReadAsync(sessions, [.. plan.Columns.Where(column => dropped.Has(column.Oid))], cancellation);
        var created = await plan.AllCreated.PartsAsync(sessions.Past, cancellation);
        var wanted = taken.Where(each => !parts.Contains(each.Item) && each.Item != plan.Schema)
            .Union(ofColumns.Where(each => !created.Contains(each.Item.Whole)));
        var missing = await Dependents.MissingAsync(sessions, wanted, cancellation);
        if (plan.IsCopy)
        {
            report.Dependents.AddRange(await Dependents.ScriptAsync(sessions, dropped, missing, cancellation));
            return;
        }

        missing.ForEach(each => plan.Objects[each.Item] = each);
        plan.Columns.IntersectWith(plan.Objects.Keys);
        await new LostParts(sessions, plan, report, cancellation).AddAsync();
        await AddOthersColumnsAsync(host);
        if (plan.Columns.Count > 0)
        {
            report.Notes.Add("A column that was added again is now the last of its table, which matters to SELECT * and to COPY.");
        }

        foreach (var item in plan.Objects.Keys.Where(
            item => item.Catalog is CatalogObject.PublishedTables or CatalogObject.PublishedSchemas))
        {
            plan.Blocked[item] = "its subscribers may have other rows; compare them first";
        }

        report.Notes.AddRange(await Dependents.OfRowsAsync(
            sessions, new Family([.. plan.AllReplaced.Members.Where(table => present.ContainsKey(table.Oid))]), cancellation));
        if (plan.Schema is null)
        {
            await BlockOwnerlessAsync();
        }
    }

    private static IEnumerable<CatalogObject> LostColumns(Family then, IEnumerable<Table> now) =>
        from source in then.Members
        join target in now on source.Oid equals target.Oid
        from column in source.Columns
        where !target.Columns.Any(other => other.Number == column.Number || other.Name == column.Name)
        select new CatalogObject(CatalogObject.Relations, source.Oid, column.Number);

    /// <summary>Like <see cref="LostColumns"/>, for tables that were dropped and created again, which have only names in common.</summary>
    private static IEnumerable<CatalogObject> LackedColumns(Family then, Family now) =>
        from source in then.Members
        join target in now.Members on source.Sql equals target.Sql
        from column in source.Columns
        where target.Columns.All(other => other.Name != column.Name)
        select new CatalogObject(CatalogObject.Relations, source.Oid, column.Number);

    /// <summary>A column of another table gets its values back only if the table's rows are still those of the past.</summary>
    private async Task AddOthersColumnsAsync(IRecoveryHost host)
    {
        var columns = plan.Objects.Keys.Where(item => item.Column != 0 && !plan.Columns.Contains(item)).ToList();
        var tables = await TableCatalog.ReadAsync(sessions.Live, columns.Select(column => column.Oid), cancellation);
        foreach (var then in await Family.OutermostAsync(
            sessions.Past, tables.Values.Where(table => table.Kind is 'r' or 'p').Select(table => table.Oid), cancellation))
        {
            var now = await Family.ReadAsync(sessions.Live, then.Root.Oid, cancellation);
            var lost = columns.FindAll(column => then.Has(column.Oid));
            if (LostColumns(then, now.Members).ToHashSet().SetEquals(lost) && !plan.AllTables.Members.Any(table => then.Has(table.Oid))
                && await RowLoad.IsUnchangedAsync(sessions, then, now, cancellation))
            {
                plan.Replaced.Add((then, (await Relation.FindAsync(sessions.Live, then.Root.Oid, cancellation))!));
                plan.Unchanged.Add(then.Root.Oid);
                plan.Columns.UnionWith(lost);
                continue;
            }

            string command = sessions.FromUser(host.Recovery([sessions.ToUser(now.Root.Display)], replace: true).Command);
            lost.ForEach(column => plan.Blocked[column] = $"the table has changed since; this sets all its rows back: {command}");
        }
    }

    /// <summary>Blocks the objects whose owner has been dropped. Any other owner would give a view or function other rights.</summary>
    private async Task BlockOwnerlessAsync()
    {
        foreach (var (item, oid, role) in await sessions.Past.RowsAsync(
            """
            SELECT classid, objid, refobjid::int8, pg_get_userbyid(refobjid)::text
            FROM pg_shdepend JOIN unnest($1::oid[], $2::oid[], $3::int4[]) o (classid, objid, objsubid) USING (classid, objid, objsubid)
            WHERE dbid = (SELECT oid FROM pg_database WHERE datname = current_database()) AND deptype = 'o'
            """,
            row => (CatalogObject.Read(row), row.GetInt64(2), row.GetString(3)), cancellation,
            CatalogObject.ArgumentsOf(plan.Objects.Keys)))
        {
            if (await Renames.LiveRoleAsync(sessions, oid, role, cancellation) is null)
            {
                plan.Blocked[item] = $"its owner, role {SqlText.Name(role)}, no longer exists";
            }
        }
    }
}
