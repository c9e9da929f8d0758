using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Schemas;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Catalogs;
using Redoubt.Postgres.Libpq;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>What the steps of one import share while one PostgreSQL runs: the order, the record, and the two servers.</summary>
internal sealed class ImportRun(IImportHost host, ImportOrder order)
{
    private const int MostWarnings = 100;

    /// <summary>Keys among the digests. pg_dump takes no database with a line break in its name.</summary>
    private const string Forward = "\nroles", Backward = "\nroles back", OfTarget = "\ntarget";

    /// <summary>By the key of a digest: the last version of the catalogs that had it.</summary>
    private readonly ConcurrentDictionary<string, (string? Version, int Skipped)> _unchanged = [];
    private readonly Lock _warning = new();
    private Dictionary<string, string> _digests = [];

    public IImportHost Host => host;

    public required TimeSpan StallLimit { get; init; }

    /// <summary>The skipped objects, as of the last step.</summary>
    public Skips Skips { get; set; } = Skips.None;

    /// <summary>The latest order; its id never changes.</summary>
    public ImportOrder Order { get; set; } = order;

    /// <summary>The other server's URI; null while there is none.</summary>
    public Conninfo? Uri { get; set; }

    /// <summary>Why the given URI is invalid.</summary>
    public string? UriProblem { get; set; }

    /// <summary>The import's state. Its stage is <see cref="Stage.None"/> until the import begins.</summary>
    public ImportRecord Record { get; private set; } = New(order);

    /// <summary>The milestone that is durable. <see cref="Record"/> is ahead of it while it is being saved.</summary>
    public ImportMilestone Recorded { get; private set; }

    /// <summary>Null unless the data has gone back in time. <see cref="Record"/> is then empty, so that nothing acts on it.</summary>
    public RewoundImport? Rewound { get; private set; }

    public bool IsLoaded { get; private set; }

    /// <summary>What the present step does or waits for.</summary>
    public string? Message { get; set; }

    /// <summary>The error of the step that is being repeated.</summary>
    public string? Problem { get; set; }

    public IReadOnlyList<ImportFinding>? Findings { get; set; }

    /// <summary>Bytes of the database that is being copied, beyond those of the record.</summary>
    public CopyProgress Progress { get; set; } = new();

    /// <summary>The first database that is not subscribed; null when all are.</summary>
    public DatabaseRecord? Next => Record.Databases.Find(database => database.Copy != Copy.Subscribed);

    public Endpoint Source => EndpointOf("source", Record.ClusterIsSource);

    public Endpoint Target => EndpointOf("target", !Record.ClusterIsSource);

    private string CarriedKey => Record.IsReversed ? Backward : Forward;

    /// <summary>A key that distinguishes one request of the user from another.</summary>
    public static string RequestOf(ImportOrder order) =>
        $"{order.Goal} {order.Reverse} {order.Request}{(order.Skip is [_, ..] names ? " " + Hash(string.Join('\n', names)) : "")}";

    /// <summary>Reloads the record from the cluster, and discards unsaved changes.</summary>
    public async Task LoadAsync(CancellationToken cancellation)
    {
        await using var cluster = await host.OpenAsync(cancellation);
        await ImportRecord.AwaitWritersAsync(cluster, cancellation);
        var found = await ImportRecord.LoadAsync(cluster, cancellation);
        var record = found?.Id == Order.Id ? found : New(Order);
        Rewound ??= Order.Reached is { } reached && record.Milestone < reached ? new RewoundImport(this, record, reached) : null;
        (Recorded, Record) = (record.Milestone, Rewound is null ? record : New(Order));
        _digests = await ImportRecord.LoadDigestsAsync(cluster, cancellation);
        IsLoaded = true;
    }

    public async Task SaveAsync(CancellationToken cancellation)
    {
        await using var cluster = await host.OpenAsync(cancellation);
        var milestone = Record.Milestone;
        await Record.SaveAsync(cluster, cancellation);
        Recorded = milestone;
    }

    public Task SaveAsync(Stage stage, CancellationToken cancellation)
    {
        Record.Stage = stage;
        return SaveAsync(cancellation);
    }

    /// <summary>Records the digests of the two schemas, which are known to match. A side that is null keeps its digest.</summary>
    public Task SaveDigestsAsync(DatabaseRecord database, CatalogDigest? source, CatalogDigest? target, CancellationToken cancellation)
    {
        Dictionary<string, string> digests = new(_digests);
        foreach (var (key, digest) in new[] { (database.Name, source), (database.Name + OfTarget, target) })
        {
            digests[key] = digest?.ToString() ?? digests.GetValueOrDefault(key, "");
            _unchanged.TryRemove(key, out _);
        }

        return SaveDigestsAsync(digests, cancellation);
    }

    public Task ForgetDigestsAsync(CancellationToken cancellation) => SaveDigestsAsync([], cancellation);

    /// <summary>The versions of the source's facts about roles, as they were last carried over; null before that.</summary>
    public Dictionary<string, string>? Carried() => _digests.TryGetValue(CarriedKey, out string? json) ? ImportRecord.Decode(json) : null;

    /// <param name="back">The facts with which the other direction will begin; null: as before.</param>
    public Task SaveCarriedAsync(Dictionary<string, string> carried, Dictionary<string, string>? back, CancellationToken cancellation)
    {
        Dictionary<string, string> digests = new(_digests) { [CarriedKey] = ImportRecord.Encode(carried) };
        if (back is not null)
        {
            digests[Backward] = ImportRecord.Encode(back);
        }

        return digests.Except(_digests).Any() ? SaveDigestsAsync(digests, cancellation) : Task.CompletedTask;
    }

    /// <summary>A phrase for one change of a side's schema since its digest was saved; null when there is none.</summary>
    public async Task<string?> SchemaChangeAsync(
        DatabaseRecord database, NpgsqlConnection side, CancellationToken cancellation, bool isTarget = false)
    {
        string key = isTarget ? database.Name + OfTarget : database.Name;
        var version = (await CatalogDigest.VersionAsync(side, cancellation), Skips.Names.Count);
        if (_unchanged.GetValueOrDefault(key) != version
            && (await CatalogDigest.ReadAsync(side, cancellation)).ChangesSince(Digest(key)) is [var first, ..])
        {
            return first.ToString();
        }

        _unchanged[key] = version;
        return null;
    }

    /// <summary>Runs work on throwaway databases: of the target itself, or of a server like the cluster's.</summary>
    public Task InScratchAsync(bool onTarget, Func<Scratch, Task> work, CancellationToken cancellation)
    {
        string mark = $"{Scope.OwnSchema}_check_{Hash(Order.Id)}";
        return onTarget ? RunAsync(new(Target, mark)) : host.InScratchServerAsync(
            server => RunAsync(new(new("scratch server", server ?? host.ConnectionString, null, Skips.None), server is null ? mark : null)),
            cancellation);

        async Task RunAsync(Scratch scratch)
        {
            await using (scratch)
            {
                await work(scratch);
            }
        }
    }

    /// <summary>Adds a warning, which the next save records. The list is replaced, because the report reads it at any time.</summary>
    /// <param name="isUrgent">It is about data, so that no number of others may crowd it out. The caller bounds these.</param>
    public void Warn(string sentence, bool isUrgent = false)
    {
        lock (_warning)
        {
            if ((isUrgent || Record.Warnings.Count < MostWarnings) && !Record.Warnings.Contains(sentence))
            {
                Record.Warnings = [.. Record.Warnings, sentence];
            }
        }
    }

    /// <summary>Warns of the obstacles that block nothing, and throws a <see cref="CliException"/> if there are others.</summary>
    public void Require(List<Obstacle> obstacles)
    {
        obstacles.FindAll(obstacle => obstacle.Severity == Severity.Warning).ForEach(obstacle => Warn(obstacle.Sentence));
        if (obstacles.FindAll(obstacle => obstacle.Severity != Severity.Warning) is [var first, .. var others])
        {
            throw new CliException(
                $"{first.Sentence} {(others is [] ? "" : $"There are {others.Count + 1} obstacles in all. ")}{first.Advice}");
        }
    }

    private CatalogDigest Digest(string key) => CatalogDigest.Parse(_digests.GetValueOrDefault(key, ""));

    private async Task SaveDigestsAsync(Dictionary<string, string> digests, CancellationToken cancellation)
    {
        await using var cluster = await host.OpenAsync(cancellation);
        await ImportRecord.SaveDigestsAsync(cluster, digests.Count == 0 ? null : digests, cancellation);
        _digests = digests;
    }

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 4);

    private static ImportRecord New(ImportOrder order) =>
        new() { Id = order.Id, ClusterIsSource = order.Direction == ImportDirection.Export };

    private Endpoint EndpointOf(string role, bool isCluster) => Uri switch
    {
        _ when isCluster => new Endpoint(role, host.ConnectionString, null, Skips),
        { } uri => new Endpoint(role, uri.ToConnectionString(), uri, Skips),
        _ => throw new CliException(UriProblem ?? $"The URI of the {role} has not arrived; check the file or Secret that holds it."),
    };
}
