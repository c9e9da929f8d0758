using System.Collections.Concurrent;
using Npgsql;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Fencing;
using Redoubt.Migration.Rights;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>
/// Copies the source's roles, settings, owners and privileges to the target, in either direction. The carried facts are the versions of the
/// source's <see cref="RoleFact"/>s as they were last copied; they show what has changed on the source since.
/// </summary>
internal sealed class AccessCopy(ImportRun run)
{
    /// <summary>By slot: <see cref="Securable.Fingerprint"/> from before the last copy that has left no difference.</summary>
    private readonly ConcurrentDictionary<string, string[]> _privileges = [];

    /// <summary>The fingerprint of the source's roles at the last successful copy; null while there is none.</summary>
    private string? _roles;

    private bool IsLocked => run.Record.Stage == Stage.Locked;

    /// <summary>Copies the roles, and the privileges in some databases.</summary>
    /// <param name="databases">The databases whose privileges are copied. Their whole schema must be on the target.</param>
    /// <param name="isFinal">A cutover follows, so the roles that the cluster had before are changed too.</param>
    /// <param name="fresh">A database that was just created on the target, and gets all its settings.</param>
    /// <exception cref="CliException">Something cannot be carried over.</exception>
    public async Task RunAsync(
        IReadOnlyList<DatabaseRecord> databases, bool isFinal, CancellationToken cancellation, DatabaseRecord? fresh = null)
    {
        await using var source = await run.Source.OpenAsync(null, cancellation);
        await using var target = await run.Target.OpenAsync(null, cancellation);
        string fingerprint = await FingerprintAsync(source, cancellation);
        string[] names = [.. run.Record.Databases.Where(d => d.Copy >= Copy.Filled || d == fresh).Select(database => database.Name)];
        var carried = run.Carried() ?? await FirstCarriedAsync(source, target, names, cancellation);
        if (fresh is not null)
        {
            // Forget the new database's carried facts, so that all its settings are copied again.
            carried = carried.Where(fact => !fact.Key.StartsWith(Skips.NameOf(fresh.Name, ""), StringComparison.Ordinal)).ToDictionary();
        }

        var record = run.Record;
        var policy = new RolePolicy(names, [.. record.Roles ?? []], run.Skips)
        {
            IsShared = record.IsReversed ? await Emptiness.OthersAsync(run.Target.Server, names, cancellation) is [_, ..]
                : record.ClusterIsSource,
            Defers = !isFinal && record is { IsReversed: false, ClusterIsSource: false },
            IsReversed = record.IsReversed,
            IsFinal = isFinal,
            // A held setting is one that the import itself has changed: the login fence, or a setting for the replication worker.
            IsHeld = fact => fact is { Role: "", Database: not "", Name: LoginFence.Parameter } ? IsLocked || record.IsReversed
                : (fact.Role == source.UserName || fact.Role == target.UserName) && Holds.IsOfWorker(fact.Name)
                    && record.Databases.Exists(database => database.Name == fact.Database && database.Holds is not null),
            Password = run.Source.Uri?.Password,
        };
        _roles = null;
        var roles = new RoleCopy(source, target, policy, carried);
        await roles.BeginAsync(cancellation);

        // Record the new roles before they are committed, so that a cancel can always drop them.
        if (policy.Created.Count != record.Roles?.Count)
        {
            record.Roles = [.. policy.Created];
            await run.SaveAsync(cancellation);
        }

        await target.ExecuteAsync("COMMIT", cancellation);

        // A role can be dropped only when no database refers to it any more.
        bool drops = record.Stage != Stage.Copying && roles.Dropped.Any();
        List<Obstacle> found = [];
        foreach (var database in drops ? record.Databases : databases)
        {
            found.AddRange(await CopyPrivilegesAsync(database, roles, cancellation));
        }

        if (drops && found.TrueForAll(one => one.Severity == Severity.Warning))
        {
            await roles.DropAsync(cancellation);
        }

        // Before a cutover, note the target's facts: the reverse replication begins with them as its carried facts.
        var back = isFinal && !record.IsReversed ? Versions((await FactsAsync(target, names, cancellation)).Values) : null;
        await run.SaveCarriedAsync(carried, back, cancellation);
        record.Warnings = record.Warnings.FindAll(warning => !warning.StartsWith(RoleCopy.HiddenPasswords, StringComparison.Ordinal));
        run.Require([.. roles.Found, .. found]);
        _roles = fingerprint;
    }

    /// <summary>Whether the source's roles are as they were last copied.</summary>
    public async Task<bool> HasRolesAsync(NpgsqlConnection source, CancellationToken cancellation) =>
        _roles == await FingerprintAsync(source, cancellation);

    /// <summary>Whether the owners and privileges in a database of the source are as they were last copied.</summary>
    public async Task<bool> HasPrivilegesAsync(DatabaseRecord database, NpgsqlConnection source, CancellationToken cancellation)
    {
        string[] now = (await source.TableAsync(Securable.Fingerprint, cancellation))[0];

        // The first part covers the database's own privileges, which the lock changes, so it is ignored while the source is locked.
        return _privileges.TryGetValue(database.Slot, out string[]? then) && (IsLocked || then[0] == now[0]) && then[1] == now[1];
    }

    /// <summary>Drops the roles that the import has created on the target, unless something else has come to need them.</summary>
    public async Task DropRolesAsync(CancellationToken cancellation)
    {
        await using var target = await run.Target.OpenAsync(null, cancellation);
        foreach (string name in run.Record.Roles ?? [])
        {
            if (await target.TryAsync($"DROP ROLE IF EXISTS {Quote.Name(name)}", cancellation) is { } error)
            {
                run.Warn($"Role \"{name}\" stays on the target: {error}.");
            }
        }
    }

    private static Dictionary<string, string> Versions(IEnumerable<RoleFact> facts) => facts.ToDictionary(f => f.Key, f => f.Version);

    private static async Task<Dictionary<string, RoleFact>> FactsAsync(
        NpgsqlConnection server, string[] databases, CancellationToken cancellation) =>
        await RoleFact.ReadAsync(server, databases, await RoleFact.SeesPasswordsAsync(server, cancellation), cancellation);

    private async Task<string> FingerprintAsync(NpgsqlConnection source, CancellationToken cancellation)
    {
        var facts = await FactsAsync(source, [.. run.Record.Databases.Select(database => database.Name)], cancellation);
        return string.Join('\n', facts.Values.Select(fact => fact.Key + fact.Version).Order(StringComparer.Ordinal));
    }

    /// <summary>
    /// The carried facts to begin with when none are recorded. Release 0.3.0 recorded only the roles that it created, which are brought up
    /// to date. In the reverse direction the other roles only lose the rights that the new server lacks, and no setting or password is
    /// removed: the copy may have failed to bring it.
    /// </summary>
    private async Task<Dictionary<string, string>> FirstCarriedAsync(
        NpgsqlConnection source, NpgsqlConnection target, string[] databases, CancellationToken cancellation)
    {
        if (!run.Record.HasRoles)
        {
            return [];
        }

        HashSet<string> created = [.. run.Record.Roles ?? []];
        var (now, old) = (await FactsAsync(source, databases, cancellation), await FactsAsync(target, databases, cancellation));
        var removed = old.Values.Where(fact => !now.ContainsKey(fact.Key) && fact.Kind != RoleFact.Password)
            .Select(fact => fact with { Value = "" }); // the target's OID must not be taken for one of the source
        if (!run.Record.IsReversed)
        {
            return Versions(removed.Where(fact => created.Contains(fact.Role)));
        }

        run.Record.Roles = null;
        run.Warn("Roles that were created and settings that were reset while release 0.3.0 ran are not carried back; repeat those.");
        var revoked = removed.Where(fact => (fact.IsRight || fact.Kind == RoleFact.Exists)
            && (created.Contains(fact.Role) || now.ContainsKey(RoleFact.KeyOf(fact.Role))));
        var settled = now.Values.Where(fact => !created.Contains(fact.Role) || fact.Kind == RoleFact.Exists
            || fact is { Kind: RoleFact.Password, Value: "" });
        return Versions(settled.Concat(revoked));
    }

    private async Task<List<Obstacle>> CopyPrivilegesAsync(DatabaseRecord database, RoleCopy roles, CancellationToken cancellation)
    {
        await using var source = await run.Source.OpenAsync(database.Name, cancellation);
        await using var target = await run.Target.OpenAsync(database.Name, cancellation);
        _privileges.TryRemove(database.Slot, out _);
        string[] fingerprint = (await source.TableAsync(Securable.Fingerprint, cancellation))[0];
        bool isFenced = !IsLocked && OldServer.RefusesLogins(database.TargetLock);
        var found = await CopyAsync(IsLocked || isFenced, isNested: false);
        if (isFenced)
        {
            // Only CONNECT is left to copy, so this transaction takes few locks.
            found = await OldServer.WithConnectAsync(run, database, target, () => CopyAsync(isLocked: false, isNested: true), cancellation);
        }

        // Report what belongs to roles that have more rights on the target. On the way back that is skipped, because what such a role owns
        // on both servers has been its own all along.
        found.AddRange(await PrivilegeCopy.LentAsync(source, run.Record.IsReversed ? [] : roles.Stronger, cancellation));
        if (found.TrueForAll(obstacle => obstacle.Severity == Severity.Warning))
        {
            _privileges[database.Slot] = fingerprint;
        }

        return found;

        Task<List<Obstacle>> CopyAsync(bool isLocked, bool isNested) => new PrivilegeCopy(source, target, run.Skips)
        {
            Foreign = roles.Foreign,
            Stronger = [.. roles.Stronger],
            IsLocked = isLocked,
            IsNested = isNested,
            HasStandIn = run.Record is { IsReversed: true, ClusterIsSource: false },
        }.RunAsync(cancellation);
    }
}
