using Npgsql;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;
using static Redoubt.Migration.Rights.RoleFact;

namespace Redoubt.Migration.Rights;

/// <summary>
/// Copies the changes of the source's roles since the last copy (docs/decisions/0246). It compares three sets of <see cref="RoleFact"/>s:
/// the wanted ones of the source, the present ones of the target, and the carried ones of the last copy. A right, setting or limit that
/// cannot be made the same is an obstacle. The sessions may be in any database.
/// </summary>
/// <param name="carried">The version of each of the source's facts when it was last carried. It is brought up to date.</param>
internal sealed class RoleCopy(NpgsqlConnection source, NpgsqlConnection target, RolePolicy policy, Dictionary<string, string> carried)
{
    public const string HiddenPasswords = "The source hides its passwords";

    /// <summary>The OID of the superuser that initdb creates.</summary>
    private const string BootstrapSuperuser = "10";

    /// <summary>
    /// The keys of the facts that are not settled. They are not recorded as carried, so the next run looks at them again.
    /// </summary>
    private readonly HashSet<string> _open = [];
    private readonly HashSet<string> _renamed = [];
    private Dictionary<string, RoleFact> _wanted = [], _present = [];
    private List<string> _names = [];
    private bool _sourceShows, _targetShows;

    public List<Obstacle> Found { get; } = [];

    /// <summary>The target's roles that never were the source's.</summary>
    public HashSet<string> Foreign { get; private set; } = [];

    /// <summary>The roles that the target has, and the source has dropped.</summary>
    public IEnumerable<string> Dropped => Roles(_present).Where(role => !_wanted.ContainsKey(KeyOf(role)) && !Foreign.Contains(role));

    /// <summary>The roles that row security and privileges restrict on the source, but not on the target.</summary>
    public IEnumerable<string> Stronger => Roles(_wanted).Where(role => IsStronger(role) && !IsSkipped(role));

    /// <summary>
    /// Creates and changes the roles. It leaves the target in a transaction, so that the caller can record the new roles before they exist.
    /// </summary>
    public async Task BeginAsync(CancellationToken cancellation)
    {
        (_sourceShows, _targetShows) = (await SeesPasswordsAsync(source, cancellation), await SeesPasswordsAsync(target, cancellation));
        _wanted = await ReadAsync(source, policy.Databases, _sourceShows, cancellation);
        await target.ExecuteAsync("BEGIN; SET LOCAL lock_timeout = '10s'", cancellation);
        await ReadTargetAsync(cancellation);
        Foreign = [.. Roles(_present).Where(role => !_wanted.ContainsKey(KeyOf(role)) && !carried.ContainsKey(KeyOf(role)))];
        await CreateAsync(cancellation);

        // Revoke before granting: a membership that was reversed would otherwise form a cycle.
        var differing = _present.Values.Where(fact => !_wanted.ContainsKey(fact.Key)).Concat(_wanted.Values)
            .Where(fact => fact.Kind != Exists && !IsLeftOut(fact) && IsDue(fact)).ToList();
        List<RoleFact> changed = [];
        foreach (var fact in differing)
        {
            changed.AddRange(await CarryAsync(fact, cancellation) ? [fact] : []);
        }

        // Check the result. A REVOKE of another grantor's grant only warns, and a membership has no options before PostgreSQL 16.
        if (changed.Count > 0)
        {
            await ReadTargetAsync(cancellation);
        }

        foreach (var fact in changed.Where(fact => Present(fact)?.Exceeds(Wanted(fact)) == true))
        {
            _ = await target.AttemptAsync(Present(fact)!.Undo(), cancellation);
            Refuse(fact, "would allow more on the target than on the source", "Revoke it on both servers.");
        }

        // Refuse a role of the target's own that is a member of a role which the source now brings under the same name.
        foreach (var fact in _present.Values.Where(fact => fact.Kind == Membership && Foreign.Contains(fact.Role) && !IsKept(fact.Role)
            && IsNew(fact.Name) && !IsKept(fact.Name) && !IsLeftOut(fact) && !IsSkipped(fact.Name)))
        {
            _open.Add(KeyOf(fact.Name));
            Refuse(fact, "exists only on the target, and would open the copied data to that role", "Revoke it, or rename one group.");
        }

        WarnOfRoles();
        Remember();
    }

    /// <summary>Drops roles once no database refers to them. One that must stay has lost its login and its memberships.</summary>
    public async Task DropAsync(CancellationToken cancellation)
    {
        foreach (string role in Dropped.Where(role => !_open.Contains(KeyOf(role)) && !Waits(role)).ToList())
        {
            bool mayDrop = !IsKept(role) && !IsShared(role) && !IsSkipped(role);
            if (mayDrop && await target.TryAsync($"DROP ROLE {Quote.Name(role)}", cancellation) is { } error)
            {
                Warn($"The source has dropped role \"{role}\", which stays on the target without a login: {error}.");
            }

            carried.Remove(KeyOf(role));
        }
    }

    private static IEnumerable<string> Roles(Dictionary<string, RoleFact> facts) =>
        facts.Values.Where(fact => fact.Kind == Exists).Select(fact => fact.Role);

    private static bool Has(Dictionary<string, RoleFact> facts, string role, string attribute) =>
        facts.ContainsKey(new RoleFact(RoleFact.Attribute, role, "", attribute, "", "").Key);

    private RoleFact? Wanted(RoleFact fact) => _wanted.GetValueOrDefault(fact.Key);

    private RoleFact? Present(RoleFact fact) => _present.GetValueOrDefault(fact.Key);

    private bool IsSkipped(string role) => policy.Skips.Has(null, KeyOf(role));

    /// <summary>Whether the source's role has never been carried.</summary>
    private bool IsNew(string role) => _wanted.ContainsKey(KeyOf(role)) && !carried.ContainsKey(KeyOf(role));

    /// <summary>Whether the role may serve other databases of the target, and so is never changed.</summary>
    private bool IsShared(string role) => policy.IsShared && !policy.Created.Contains(role);

    /// <summary>Whether changes to the role wait for the cutover.</summary>
    private bool Waits(string role) => policy.Defers && !policy.Created.Contains(role);

    /// <summary>
    /// Whether the role is one of the target's administrators, without whom neither the import nor the server could go on. Such a role
    /// keeps its rights.
    /// </summary>
    private bool IsKept(string role) => role == target.UserName || _present.GetValueOrDefault(KeyOf(role))?.Value == BootstrapSuperuser
        || (!policy.IsReversed && !policy.Created.Contains(role) && Has(_present, role, "SUPERUSER"));

    private bool IsStronger(string role) => IsKept(role) && !Has(_wanted, role, "SUPERUSER")
        && (Has(_present, role, "SUPERUSER") || (Has(_present, role, "BYPASSRLS") && !Has(_wanted, role, "BYPASSRLS")));

    /// <summary>Whether the fact is a right that the role lacks on the target. For a superuser, no other right counts.</summary>
    private bool IsLacking(RoleFact fact) => Wanted(fact)?.Exceeds(Present(fact)) == true && !Has(_present, fact.Role, "SUPERUSER")
        && (fact.Name == "SUPERUSER" || !Has(_wanted, fact.Role, "SUPERUSER")) && !(fact.Kind == Membership && IsSkipped(fact.Name));

    /// <summary>
    /// Whether the fact is not copied: it is skipped, held by the import, a hidden password, or of a role that the target lacks.
    /// </summary>
    private bool IsLeftOut(RoleFact fact) => policy.Skips.Has(fact.Database is "" ? null : fact.Database, fact.Subject)
        || IsSkipped(fact.Role) || policy.IsHeld(fact) || (fact.Kind == Password && !_sourceShows)
        || (fact.Role is not "" && !_present.ContainsKey(KeyOf(fact.Role)));

    /// <summary>
    /// Whether the fact differs between the servers and must be carried: the source has changed it since the last copy, or its role is new
    /// or renamed. A new role also loses the rights that only the target gives it.
    /// </summary>
    private bool IsDue(RoleFact fact) => Wanted(fact)?.Value != Present(fact)?.Value
        && (Wanted(fact)?.Version != carried.GetValueOrDefault(fact.Key) || (IsNew(fact.Role) && (fact.IsRight || Wanted(fact) is not null))
            || _renamed.Contains(fact.Role));

    private async Task ReadTargetAsync(CancellationToken cancellation)
    {
        _present = await ReadAsync(target, policy.IsTrial ? [] : policy.Databases, _targetShows, cancellation);
        _names = await NamesAsync(target, cancellation);
    }

    /// <summary>
    /// Creates the source's new roles on the target. One that has the OID of a dropped role was renamed, and is renamed too.
    /// </summary>
    private async Task CreateAsync(CancellationToken cancellation)
    {
        var byOid = Dropped.ToLookup(role => carried[KeyOf(role)]);
        foreach (string role in Roles(_wanted).Where(role => !IsSkipped(role) && IsNew(role) && !_present.ContainsKey(KeyOf(role))))
        {
            // A rename is better than a new role, because policies and user mappings follow it.
            var fact = _wanted[KeyOf(role)];
            string? before = byOid[fact.Value].FirstOrDefault();
            string rename = $"ALTER ROLE {Quote.Name(before ?? "")} RENAME TO {Quote.Name(role)}";
            List<string> statements = [.. before is null ? Create(role, target) : [rename]];
            if (!_sourceShows && role == source.UserName && policy.Password is { } password)
            {
                statements.AddRange((fact with { Kind = Password, Value = password }).Apply(0));
            }

            string? error = before is not null && (IsKept(before) || IsShared(before) || Waits(before)) ? $"it has the name {before} there"
                : (await target.AttemptAsync(statements, cancellation))?.MessageText;
            if (error is not null)
            {
                _open.Add(KeyOf(before ?? role));
                Refuse(fact, $"cannot be created on the target: {error}", "Create or rename it there.");
                continue;
            }

            policy.Created.Add(role);
            _renamed.UnionWith(before is null ? [] : [role]);
        }

        await ReadTargetAsync(cancellation);
    }

    /// <returns>Whether the target was changed.</returns>
    private async Task<bool> CarryAsync(RoleFact fact, CancellationToken cancellation)
    {
        var (wanted, present) = (Wanted(fact), Present(fact));

        // In a trial the databases do not exist yet, so a database's setting is tried on a role.
        if (policy.IsTrial && wanted is { Database: not "" })
        {
            wanted = wanted with { Database = "", Role = wanted.Role is "" ? target.UserName! : wanted.Role };
        }

        // A grant cannot take an option away, except that of a membership from PostgreSQL 16 on. Otherwise the right is revoked first.
        int major = target.PostgreSqlVersion.Major;
        bool takes = present?.Exceeds(wanted) == true, revokes = wanted is null || (takes && (fact.Kind != Membership || major < 16));
        List<string> statements = [.. revokes ? present!.Undo() : [], .. wanted?.Apply(major) ?? []];
        if (fact.Database is "" ? !MayChange(fact, takes, statements) : policy.IsTrial && fact.Kind == Limit)
        {
            return false;
        }

        if (await target.AttemptAsync(statements, cancellation) is not { } error)
        {
            return true;
        }

        if (takes || IsLacking(fact) || (wanted is not null && fact.Kind is Setting or Limit or Password))
        {
            Refuse(fact, $"cannot be carried over: {error.MessageText}", "Provide what the target lacks, or change it on the source.");
        }
        else
        {
            Warn($"The {fact.Subject} was not carried over: {error.MessageText}.");
        }

        return false;
    }

    /// <summary>Whether a server-wide fact may be changed. If not, it adds an obstacle or a warning where that matters.</summary>
    private bool MayChange(RoleFact fact, bool takes, List<string> statements)
    {
        string role = fact.Role;
        bool isSuperuser = Has(_wanted, role, "SUPERUSER"), isFirst = IsNew(role) || (role is "" && !policy.IsReversed);

        // The cases are, in order: a change that waits for the cutover, the target's administrators, a membership in a role that is
        // stronger on the target, roles that other databases share, and a password that the role already had on the target.
        if (Waits(role))
        {
            _open.Add(fact.Key);
        }
        else if (IsKept(role) && IsLacking(fact) && (fact.Kind != Membership || IsShared(role)))
        {
            Refuse(fact, "is missing on the target, whose administrators are never changed", ByHand(fact, statements));
        }
        else if (IsKept(role) && (fact.Kind is not (Setting or Membership) || takes || IsShared(role)))
        {
            Warn(isFirst ? null : $"The {fact.Subject} has changed on the source. It stays as it is for that administrator of the target.");
        }
        else if (fact.Kind == Membership && Wanted(fact) is not null && IsStronger(fact.Name) && !isSuperuser)
        {
            if (role == source.UserName || IsSkipped(fact.Name))
            {
                Warn($"The {fact.Subject} is left out, because that role has more rights on the target.");
            }
            else
            {
                Refuse(fact, $"would give it the rights that {fact.Name} has on the target", "Grant it what it needs directly.");
            }
        }
        else if (IsShared(role) && (IsLacking(fact) || ((takes || fact.Kind is Setting or Limit) && !isSuperuser)
            || (!isFirst && fact.Kind is Setting or Limit or Password)))
        {
            Refuse(fact, "differs on the target, whose other databases may need that", ByHand(fact, statements));
        }
        else if (IsShared(role))
        {
            Warn(fact.Kind is Comment or Password ? null : $"The {fact.Subject} stays as it is on the target, for its other databases.");
        }
        else if (fact.Kind == Password && !policy.IsReversed && !policy.Created.Contains(role) && Present(fact) is { Value: not "" })
        {
            Warn($"Role \"{role}\" keeps the password that it had on the target.");
        }
        else
        {
            return true;
        }

        return false;
    }

    /// <summary>How the user makes a change that the import may not. A trial's new roles are gone when it ends.</summary>
    private string ByHand(RoleFact fact, List<string> statements) => fact.Kind switch
    {
        Password => "Set it there too, and skip it.",
        Membership when !_names.Contains(fact.Name) => $"The target has no role {fact.Name}, so revoke it on the source.",
        Membership when policy.IsTrial && policy.Created.Contains(fact.Name) =>
            $"Skip it, and run there after the start: {string.Join("; ", statements)};",
        _ => $"Run there: {string.Join("; ", statements)};",
    };

    private void WarnOfRoles()
    {
        foreach (string role in policy.IsReversed ? [] : Stronger)
        {
            string more = Has(_present, role, "SUPERUSER") ? "is a superuser" : "bypasses row security";
            Warn($"Role \"{role}\" {more} on the target, unlike on the source, and keeps the target's password; run no application as it.");
        }

        var unknown = Roles(_wanted).Where(role => !_sourceShows && !IsKept(role) && Has(_wanted, role, "LOGIN")
            && Present(new(Password, role, "", "", "", "")) is { Value: "" }).Select(Quote.Name).ToList();
        if (policy.IsReversed && !_sourceShows)
        {
            const string Problem = $"{HiddenPasswords}, so one that was changed since the cutover has its old value on the target.";
            const string Fix = "Repeat each such change there with ALTER ROLE.";
            var consent = Consents.Ask(policy.Skips, Consents.Passwords, "role", null, Problem, Fix);
            Found.Add(policy.IsFinal ? consent : consent with { Severity = Severity.Warning });
        }

        Warn(unknown is [] || policy.IsTrial ? null
            : $"{HiddenPasswords}; set those of {string.Join(", ", unknown)} on the target with ALTER ROLE.");
    }

    /// <summary>
    /// Records the source's facts as carried, except the open ones. A dropped role stays recorded until it is dropped here too.
    /// </summary>
    private void Remember()
    {
        _open.UnionWith(Roles(_wanted).Where(Waits).Select(KeyOf));
        foreach (string key in carried.Keys.Except(_wanted.Keys).Except(_open).Except(Dropped.Select(KeyOf)).ToList())
        {
            carried.Remove(key);
        }

        foreach (var fact in _wanted.Values.Where(fact => !_open.Contains(fact.Key)))
        {
            carried[fact.Key] = fact.Version;
        }
    }

    private void Refuse(RoleFact fact, string what, string fix)
    {
        _open.UnionWith([fact.Key, KeyOf(fact.Role)]);
        string? database = fact.Database is "" ? null : fact.Database;
        Found.Add(new(Severity.Blocker, "role", database, $"The {fact.Subject} {what}.", fix) { Subject = fact.Subject });
    }

    private void Warn(string? sentence) =>
        Found.AddRange(sentence is null ? [] : [new(Severity.Warning, "role", null, sentence, "Change it on the target if you need to.")]);
}
