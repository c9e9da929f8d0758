using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Checks;

/// <summary>Finds the obstacles to a logical import or export, and to the way back. It only reads catalogs, and locks no table.</summary>
public static class Preflight
{
    private const string Connectable = """
        SELECT datname::text, has_database_privilege(oid, 'CONNECT'), quote_ident(datname) FROM pg_database
        WHERE datallowconn AND datconnlimit <> -2
        """;

    private const string Closed = "SELECT datname::text FROM pg_database WHERE NOT datallowconn AND NOT datistemplate ORDER BY 1";

    /// <summary>From the statistics: the functions that measure a table wait for its lock.</summary>
    private const string Size = $"""
        WITH tables AS (SELECT c.oid, reltoastrelid FROM {Scope.Relations} WHERE {Scope.ReplicatedTable})
        SELECT coalesce(sum(relpages), 0) * current_setting('block_size')::int8 FROM pg_class WHERE oid IN (
          SELECT unnest(ARRAY[oid, reltoastrelid]) FROM tables UNION SELECT indexrelid FROM pg_index JOIN tables ON oid = indrelid)
        """;

    /// <exception cref="CliException">A server cannot be reached, or refuses the login.</exception>
    public static async Task<CheckResult> RunAsync(CheckRequest request, CancellationToken cancellation)
    {
        Task<ServerFacts> FactsAsync(Server server, bool isRedoubt) => server.InSessionAsync(
            null, session => ServerFacts.ReadAsync(session, server.Role, isRedoubt, request.RaisesLimits, cancellation), cancellation);

        Task<Version> VersionAsync(Server server) =>
            server.InSessionAsync(null, session => Task.FromResult(session.PostgreSqlVersion), cancellation);

        var version = await VersionAsync(request.Source);
        int targetMajor = request.Target is null ? request.TargetMajor : (await VersionAsync(request.Target)).Major;
        if ((ServerChecks.TooOld("source", version.Major) ?? ServerChecks.TooOld("target", targetMajor)) is { } tooOld)
        {
            return new CheckResult(version.ToString(), [], 0, 0, [tooOld]);
        }

        var source = await FactsAsync(request.Source, request.Export);
        var target = request.Target is null ? null : await FactsAsync(request.Target, !request.Export);
        List<Obstacle?> found = [ServerChecks.Downgrade(version.Major, targetMajor, request.Export)];
        var (databases, readable) = await ChooseAsync(request, source, found, cancellation);
        found.AddRange(await request.Source.InSessionAsync(
            null, session => ServerChecks.SourceAsync(session, source, databases, cancellation), cancellation));
        found.AddRange(Replication(request, source, target, databases.Length));

        (int tables, long bytes) = (0, 0);
        List<Requirements> requirements = [];
        foreach (string database in readable)
        {
            bytes += await request.Source.InSessionAsync(
                database,
                async session =>
                {
                    var identities = await ReplicaIdentity.ReadAsync(session, cancellation);
                    tables += identities.Count;
                    found.AddRange(identities.Select(identity => identity.Judge(database, source.Major, targetMajor)));
                    found.AddRange(await DatabaseChecks.RunAsync(session, cancellation));
                    found.AddRange(await DatabaseChecks.GuardedAsync(session, source, target, cancellation));
                    found.AddRange(await DatabaseChecks.EventTriggersAsync(session, request.Export ? target : source, cancellation));
                    found.Add(await DatabaseChecks.TextAsync(session, targetMajor, request.Source.Skips, cancellation));
                    requirements.Add(await Requirements.ReadAsync(session, cancellation));
                    return await session.ScalarAsync<long>(Size, cancellation);
                },
                cancellation);
        }

        if (target is null)
        {
            found.Add(new(Severity.Warning, "no-target", null, "No cluster runs yet, so extensions and locales were not checked.",
                "Create the cluster and check again. The start of an import checks them too."));
        }
        else if (!request.Started)
        {
            found.AddRange(ServerChecks.Target(target));
            found.Add(await Emptiness.CheckAsync(request.Target!, databases, request.Export, cancellation));
            foreach (var needs in requirements)
            {
                found.AddRange(
                    await request.Target!.InSessionAsync(
                        null, session => needs.UnmetAsync(session, source, target, cancellation), cancellation));
            }
        }

        found.RemoveAll(one => one?.Subject is { } subject && request.Source.Skips.Has(one.Database, subject));
        return new CheckResult(version.ToString(), databases, tables, bytes, [.. found.OfType<Obstacle>().OrderBy(one => one.Severity)]);
    }

    /// <summary>
    /// Checks replication in both directions. Redoubt's side of the reverse replication is set up with the import, so it is checked only
    /// after the start.
    /// </summary>
    private static IEnumerable<Obstacle> Replication(CheckRequest request, ServerFacts source, ServerFacts? target, int databases)
    {
        int more = request.Started ? 0 : databases;
        return
        [
            .. ServerChecks.Publisher(source, more, Severity.Blocker),
            .. ServerChecks.Subscriber(source, databases, Severity.ReverseBlocker),
            .. target is null ? [] : ServerChecks.Subscriber(target, more, Severity.Blocker),
            .. target is not null && (request.Export || request.Started)
                ? ServerChecks.Publisher(target, databases, Severity.ReverseBlocker) : [],
        ];
    }

    /// <summary>The databases that would move, and those of them that the user may enter.</summary>
    private static async Task<(string[] Chosen, string[] Readable)> ChooseAsync(
        CheckRequest request, ServerFacts source, List<Obstacle?> found, CancellationToken cancellation)
    {
        var (usual, closed, existing) = await request.Source.InSessionAsync(
            null,
            async session => (
                await session.TextsAsync(Scope.Databases, cancellation),
                await session.TextsAsync(Closed, cancellation),
                await session.RowsAsync(
                    Connectable, row => (Name: row.GetString(0), Open: row.GetBoolean(1), Quoted: row.GetString(2)), cancellation)),
            cancellation);
        found.AddRange(closed.Where(_ => request.Databases.Count == 0).Select(name => new Obstacle(
            Severity.Warning, "closed-database", null, $"The source's database \"{name}\" takes no connections, and is not moved.",
            $"To move it, run: ALTER DATABASE {Quote.Name(name)} ALLOW_CONNECTIONS true;")));

        // Monitoring and failover managers connect to an empty database postgres, which a cutover would lock for nothing.
        bool skipsPostgres = request.Databases.Count == 0 && usual.Count > 1
            && existing.Exists(one => one is { Name: "postgres", Open: true })
            && await request.Source.InSessionAsync(
                "postgres", session => Emptiness.HasNothingToMoveAsync(session, cancellation), cancellation);
        string[] wanted = [.. request.Databases.Count > 0 ? request.Databases.Distinct() : usual.Except(skipsPostgres ? ["postgres"] : [])];
        foreach (string name in wanted)
        {
            found.Add(existing.Find(database => database.Name == name) switch
            {
                { Name: null } => new(Severity.Blocker, "database", name, $"The source has no database \"{name}\" that takes connections.",
                    $"Choose among: {string.Join(", ", usual)}."),
                { Name: "template0" or "template1" } => new(Severity.Blocker, "database", name, "The template databases cannot be moved.",
                    $"Choose among: {string.Join(", ", usual)}."),
                { Open: false, Quoted: var quoted } => new(Severity.Blocker, "connect-right", name,
                    $"User {source.User} may not connect to database {quoted}.",
                    $"Leave it out, or run as its owner: GRANT CONNECT ON DATABASE {quoted} TO {source.User};"),
                _ => null,
            });
        }

        return ([.. wanted.Intersect(existing.Select(database => database.Name))],
            [.. wanted.Intersect(existing.Where(database => database.Open).Select(database => database.Name))]);
    }
}
