using Npgsql;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Rights;

/// <summary>
/// Makes the owners and privileges in a database those of the source. It compares the catalogs until no difference is left, because
/// <c>GRANT</c> and <c>REVOKE</c> only warn when they do nothing, and one can undo another.
/// </summary>
/// <param name="source">A session that is in no transaction.</param>
/// <param name="target">A session that is in no transaction, unless <see cref="IsNested"/>.</param>
internal sealed class PrivilegeCopy(NpgsqlConnection source, NpgsqlConnection target, Skips skips)
{
    private const int MostRounds = 12, ChangesPerCommit = 50;

    /// <summary>
    /// Selects the lenders of role $1: the objects through which other users act with that role's rights. They are its SECURITY DEFINER
    /// functions, and its views of data that it may read only with more rights than it has on the source.
    /// </summary>
    private const string Lender = $"""
        WITH me AS (SELECT oid, rolbypassrls FROM pg_roles WHERE rolname = $1),
        objects (class, id) AS (
          SELECT p.tableoid, p.oid FROM pg_proc p JOIN me ON me.oid = proowner JOIN pg_namespace n ON n.oid = pronamespace
            WHERE prosecdef AND {Scope.UserSchema}
          UNION SELECT c.tableoid, c.oid FROM {Scope.Relations} JOIN me ON me.oid = relowner JOIN pg_rewrite r ON ev_class = c.oid
            JOIN pg_depend ON (classid, objid) = (r.tableoid, r.oid) JOIN pg_class t ON (t.tableoid, t.oid) = (refclassid, refobjid)
            WHERE {Scope.UserRelation} AND (NOT pg_has_role(me.oid, t.relowner, 'USAGE')
              OR t.relrowsecurity AND t.relforcerowsecurity AND NOT rolbypassrls))
        SELECT class, id, pg_describe_object(class, id, 0) FROM objects
        WHERE NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = (class, id, 'e')) ORDER BY 3
        """;

    /// <summary>Selects all objects that run with their owner's rights: SECURITY DEFINER functions, and relations with rules.</summary>
    private const string ActingAsOwner = """
        SELECT tableoid, oid FROM pg_proc WHERE prosecdef UNION ALL SELECT tableoid, oid FROM pg_class WHERE relhasrules
        """;

    /// <summary>The last error of each change, by its text.</summary>
    private readonly Dictionary<string, PostgresException> _errors = [];
    private readonly HashSet<(uint, uint)> _lenders = [], _actingAsOwner = [];
    private List<string> _superusers = [], _targetSuperusers = [];

    /// <summary>The target's own roles, whose privileges stay.</summary>
    public IReadOnlySet<string> Foreign { get; init; } = new HashSet<string>();

    /// <summary>The roles that have more rights on the target. They are given no object that would lend those to others.</summary>
    public IReadOnlyList<string> Stronger { get; init; } = [];

    /// <summary>The names of objects that a rehearsal could not create.</summary>
    public IReadOnlyList<string> Missing { get; init; } = [];

    /// <summary>A cutover has revoked CONNECT on one side, so that privilege is not compared.</summary>
    public bool IsLocked { get; init; }

    /// <summary>The target is in the caller's transaction, and nothing is committed.</summary>
    public bool IsNested { get; init; }

    /// <summary>
    /// The source's user owns what an export has brought from the target's superusers. That difference of owners is accepted.
    /// </summary>
    public bool HasStandIn { get; init; }

    /// <summary>An obstacle for each role whose greater rights on the target others would get through its objects.</summary>
    public static async Task<List<Obstacle>> LentAsync(NpgsqlConnection source, IEnumerable<string> roles, CancellationToken cancellation)
    {
        List<Obstacle> found = [];
        foreach (string role in roles)
        {
            if (await source.RowsAsync(Lender, row => row.GetString(2), cancellation, role) is [var name, ..])
            {
                found.Add(new(
                    Severity.Blocker, "role", null,
                    $"Role \"{role}\" is a superuser on the target or bypasses row security there, and {name} of database "
                    + $"\"{source.Database}\" would lend that to its users.",
                    "Give that role's objects to another on the source, with REASSIGN OWNED. Skipping the role accepts the greater rights.")
                {
                    Subject = RoleFact.KeyOf(role),
                });
            }
        }

        return found;
    }

    /// <returns>What still differs.</returns>
    public async Task<List<Obstacle>> RunAsync(CancellationToken cancellation)
    {
        const string Superusers = "SELECT rolname::text FROM pg_roles WHERE rolsuper";
        _superusers = await source.TextsAsync(Superusers, cancellation);
        _targetSuperusers = await target.TextsAsync(Superusers, cancellation);
        foreach (string role in Stronger)
        {
            _lenders.UnionWith(await source.RowsAsync(Lender, row => row.Address(), cancellation, role));
        }

        _actingAsOwner.UnionWith(await source.RowsAsync(ActingAsOwner, row => row.Address(), cancellation));
        var present = await PresentAsync(cancellation);
        var absent = await Skips.FindAsync(source, [.. skips.Names, .. Missing], cancellation);
        List<Securable> wanted = [];
        foreach (var original in await Securable.ListAsync(source, isNested: false, cancellation))
        {
            bool isAbsent = absent.Contains(original.Address) && !present.ContainsKey(original.Name);
            wanted.AddRange(isAbsent ? [] : [await SuccessorAsync(original, cancellation)]);
        }

        // A new owner takes over the old owner's privileges, so the owners come first.
        List<Change> left = [];
        foreach (var compare in (Func<IEnumerable<Change>>[])[() => Owners(wanted, present), () => Privileges(wanted, present)])
        {
            List<Change> changes = [], before;

            // Apply the differences until none is left, or until a round changes nothing.
            for (int round = 0; round <= MostRounds; round++)
            {
                (before, changes) = (changes, [.. compare()]);
                if (changes.Count == 0 || round == MostRounds || changes.Select(c => c.Text).SequenceEqual(before.Select(c => c.Text)))
                {
                    break;
                }

                await ApplyAsync(changes, cancellation);
                present = await PresentAsync(cancellation);
            }

            // A skip accepts only what has failed: the object's other privileges are still revoked.
            left.AddRange(changes.Where(change => change.IsEssential || !skips.Has(source.Database, change.Subject)));
        }

        return [.. left.Select(Describe).OfType<Obstacle>().DistinctBy(obstacle => obstacle.Subject ?? obstacle.Problem)];
    }

    private async Task<Dictionary<string, Securable>> PresentAsync(CancellationToken cancellation) =>
        (await Securable.ListAsync(target, IsNested, cancellation)).ToDictionary(securable => securable.Name);

    /// <summary>
    /// Finds the target's version of an installed function whose privileges were changed. A new version can give it more arguments, as for
    /// pg_stat_statements_reset, so it is matched by name if that is unique on both servers.
    /// </summary>
    private async Task<Securable> SuccessorAsync(Securable original, CancellationToken cancellation)
    {
        const string Named = """
            SELECT (pg_identify_object(p.tableoid, p.oid, 0)).identity FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace
            WHERE starts_with($1, format('"%s"."%s"(', nspname, proname))
            """;
        return original is { Kind: "ROUTINE", IsInstalled: true } && original.Privileges.Values.Any(bit => bit.IsHeld != bit.IsDefault)
            && await target.TextsAsync(Named, cancellation, original.Identity) is [var only]
            && await source.TextsAsync(Named, cancellation, original.Identity) is [_]
            ? original with { Identity = only } : original;
    }

    /// <summary>The changes that give each object its owner on the source.</summary>
    private IEnumerable<Change> Owners(List<Securable> wanted, Dictionary<string, Securable> present)
    {
        foreach (var original in wanted.Where(original => original.IsOwned))
        {
            var copy = present.GetValueOrDefault(original.Name);
            if (copy?.Owner == original.Owner || copy?.IsInstalled == true
                || (HasStandIn && original.Owner == source.UserName && _targetSuperusers.Contains(copy?.Owner ?? "")))
            {
                continue;
            }

            // A change without statements is a refusal: the object would lend its owner's greater rights on the target.
            if (_lenders.Contains(original.Address))
            {
                yield return new($"owner of {original.Name}", []);
                continue;
            }

            // Only a superuser can name an owner who may not create objects in the schema, so other users grant CREATE first. The copy of
            // the privileges revokes it again.
            string owner = Quote.Name(original.Owner), alter = $"ALTER {original.Kind} {(copy ?? original).Identity} OWNER TO {owner}";
            bool lends = !target.IsSuperuser() && original is { Schema: not "", Kind: not "SCHEMA" };
            yield return new($"owner of {original.Name}", lends ? [$"GRANT CREATE ON SCHEMA {original.Schema} TO {owner}", alter] : [alter])
            {
                MayBeAbsent = copy is null,
                IsEssential = _actingAsOwner.Contains(original.Address)
                    && (copy?.Owner == target.UserName || _targetSuperusers.Contains(copy?.Owner ?? "")),
                Warning = !_superusers.Contains(original.Owner) ? null
                    : $"The objects of the superuser \"{original.Owner}\" belong to \"{copy?.Owner}\" on the target.",
            };
        }
    }

    /// <summary>The grants and revocations that give each object its privileges on the source. Revocations come first.</summary>
    private IEnumerable<Change> Privileges(List<Securable> wanted, Dictionary<string, Securable> present)
    {
        // Installed objects, columns and default privileges are listed only if they have an access control list. One that only the target
        // lists is compared with an empty list.
        var untouched = present.Values.Where(copy => !copy.IsOwned && !Foreign.Contains(copy.IsDefaults ? copy.Owner : ""));
        foreach (var original in wanted.UnionBy(untouched.Select(copy => copy with { Privileges = [] }), securable => securable.Name))
        {
            var copy = present.GetValueOrDefault(original.Name);
            var differing =
                from privilege in original.Privileges.Keys.Union(copy?.Privileges.Keys.AsEnumerable() ?? [])
                where Counts(privilege) && privilege.Grantee != original.Owner && privilege.Grantee != copy?.Owner
                let grants = Needed(privilege, original, copy)
                where grants is not null
                group privilege by (Grants: grants.Value, privilege with { Type = "" });
            foreach (var alike in differing.OrderBy(alike => alike.Key.Grants))
            {
                // A hosting service may have taken a built-in privilege away for good.
                bool isUsual = original.IsInstalled && alike.Key.Grants && alike.All(one => copy?.Privileges.ContainsKey(one) == true);
                yield return new($"privileges on {original.Name}", (copy ?? original).Change([.. alike], alike.Key.Grants))
                {
                    MayBeAbsent = copy is null && !(original.IsInstalled && alike.Key.Grants),
                    Warning = isUsual ? $"The target withholds privileges on {original.Name}." : null,
                };
            }
        }
    }

    /// <summary>True to grant, false to revoke, and null if both agree, or both have their own version's default.</summary>
    private static bool? Needed(Privilege privilege, Securable original, Securable? copy)
    {
        // "Here" is the source, and "there" the target. A side that does not list the privilege has the other side's default.
        (bool IsHeld, bool IsDefault) there = default;
        bool isHere = original.Privileges.TryGetValue(privilege, out var here);
        bool isThere = copy?.Privileges.TryGetValue(privilege, out there) == true || copy?.IsInstalled == true;
        bool wanted = isHere ? here.IsHeld : there.IsDefault, held = isThere ? there.IsHeld : here.IsDefault;
        return wanted != held && (here.IsHeld != here.IsDefault || there.IsHeld != there.IsDefault) ? wanted : null;
    }

    /// <summary>Whether a privilege is compared at all. MAINTAIN exists only from PostgreSQL 17 on.</summary>
    private bool Counts(Privilege privilege) => !Foreign.Contains(privilege.Grantee) && !(IsLocked && privilege.Type == "CONNECT")
        && !privilege.Grantee.StartsWith($"{Scope.OwnSchema}_", StringComparison.Ordinal)
        && (privilege.Type != "MAINTAIN" || Math.Min(source.PostgreSqlVersion.Major, target.PostgreSqlVersion.Major) >= 17);

    private async Task ApplyAsync(List<Change> changes, CancellationToken cancellation)
    {
        changes.ForEach(change => _errors.Remove(change.Text));
        foreach (var some in changes.Chunk(ChangesPerCommit))
        {
            await target.ExecuteAsync($"{(IsNested ? "SAVEPOINT changes" : "BEGIN")}; SET LOCAL lock_timeout = '5s'", cancellation);

            // Try the whole batch at once. If that fails, try each change alone, to learn which ones fail.
            foreach (var change in await target.AttemptAsync(some.SelectMany(c => c.Statements), cancellation) is null ? [] : some)
            {
                if (await target.AttemptAsync(change.Statements, cancellation) is { } error)
                {
                    _errors[change.Text] = error;
                }
            }

            await target.ExecuteAsync(IsNested ? "RELEASE changes" : "COMMIT", cancellation);
        }
    }

    /// <summary>
    /// The obstacle for a change that has not taken effect. Null if the target lacks the object, which the comparison of the schemas
    /// reports.
    /// </summary>
    private Obstacle? Describe(Change change)
    {
        var error = _errors.GetValueOrDefault(change.Text);

        // These SQLSTATEs are those of an undefined schema, table, column, object or function. A missing role does not count.
        if (change.MayBeAbsent && error is { Routine: not "get_role_oid", SqlState: "3F000" or "42P01" or "42703" or "42704" or "42883" })
        {
            return null;
        }

        var (cause, fix) = error switch
        {
            _ when change.Statements is [] => ("that role has more rights on the target", "Give it another owner on the source."),
            { Routine: "get_role_oid" } => (error.MessageText, "Create that role on the target, or use another on the source."),
            _ => (error?.MessageText ?? "the statement has no effect", $"Change that on the source, or allow this: {change.Text};"),
        };
        return change.Warning is { } warning
            ? new(Severity.Warning, "privilege", source.Database, warning, "Connect to the target as a superuser if that matters.")
            : new(Severity.Blocker, "privilege", source.Database, $"The {change.Subject} cannot be carried over: {cause}.", fix)
            {
                Subject = change.IsEssential ? null : change.Subject,
            };
    }

    private sealed record Change(string Subject, string[] Statements)
    {
        public string Text => string.Join("; ", Statements);

        /// <summary>The target may lack the object.</summary>
        public bool MayBeAbsent { get; init; }

        /// <summary>The user cannot skip the change, because the object would act with an administrator's rights.</summary>
        public bool IsEssential { get; init; }

        /// <summary>
        /// The warning to give if the change fails, for a failure that gives nobody a right. If it is null, a failure is an obstacle.
        /// </summary>
        public string? Warning { get; init; }
    }
}
