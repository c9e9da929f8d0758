using Redoubt.Control.Imports;
using Redoubt.Migration.Servers;
using Redoubt.Migration.Verification;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>What the steps of one import share while one PostgreSQL runs: the order, the record, and the two servers.</summary>
internal sealed class ImportRun(IImportHost host, ImportOrder order)
{
    private const int MostWarnings = 100;

    public IImportHost Host => host;

    /// <summary>The latest; its id never changes.</summary>
    public ImportOrder Order { get; set; } = order;

    /// <summary>Null while there is none.</summary>
    public ServerUri? Uri { get; set; }

    /// <summary>Why the given URI is none.</summary>
    public string? UriProblem { get; set; }

    /// <summary>Its stage is <see cref="Stage.None"/> until the import begins.</summary>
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

    /// <summary>Tells one time that the user asked for something from another.</summary>
    public static string RequestOf(ImportOrder order) => $"{order.Goal} {order.Reverse} {order.Request}";

    /// <summary>Forgets what is not recorded.</summary>
    public async Task LoadAsync(CancellationToken cancellation)
    {
        await using var cluster = await host.OpenAsync(cancellation);
        await ImportRecord.AwaitWritersAsync(cluster, cancellation);
        var found = await ImportRecord.LoadAsync(cluster, cancellation);
        var record = found?.Id == Order.Id ? found : New(Order);
        Rewound ??= Order.Reached is { } reached && record.Milestone < reached ? new RewoundImport(this, record, reached) : null;
        (Recorded, Record) = (record.Milestone, Rewound is null ? record : New(Order));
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

    public async Task SaveDigestAsync(DatabaseRecord database, SchemaDigest digest, CancellationToken cancellation)
    {
        await using var cluster = await host.OpenAsync(cancellation);
        var digests = await ImportRecord.LoadDigestsAsync(cluster, cancellation);
        digests[database.Name] = digest.ToString();
        await ImportRecord.SaveDigestsAsync(cluster, digests, cancellation);
    }

    public async Task ForgetDigestsAsync(CancellationToken cancellation)
    {
        await using var cluster = await host.OpenAsync(cancellation);
        await ImportRecord.SaveDigestsAsync(cluster, null, cancellation);
    }

    /// <summary>A sentence for each change of the source's schema since these databases were copied.</summary>
    public async Task<List<string>> SchemaChangesAsync(IEnumerable<DatabaseRecord> databases, CancellationToken cancellation)
    {
        await using var cluster = await host.OpenAsync(cancellation);
        var digests = await ImportRecord.LoadDigestsAsync(cluster, cancellation);
        List<string> changes = [];
        foreach (var database in databases)
        {
            var now = await Source.Server.InSessionAsync(database.Name, c => SchemaDigest.ReadAsync(c, cancellation), cancellation);
            changes.AddRange(now.ChangesSince(SchemaDigest.Parse(digests.GetValueOrDefault(database.Name, "")))
                .Select(change => $"in database \"{database.Name}\", {change}"));
        }

        return changes;
    }

    /// <summary>It is recorded with the next save. The list is replaced, because the report reads it at any time.</summary>
    public void Warn(string sentence)
    {
        if (Record.Warnings.Count < MostWarnings && !Record.Warnings.Contains(sentence))
        {
            Record.Warnings = [.. Record.Warnings, sentence];
        }
    }

    private static ImportRecord New(ImportOrder order) =>
        new() { Id = order.Id, ClusterIsSource = order.Direction == ImportDirection.Export };

    private Endpoint EndpointOf(string role, bool isCluster) => isCluster ? new Endpoint(role, host.ConnectionString, null)
        : Uri is { } uri ? new Endpoint(role, uri.ToConnectionString(), uri)
        : throw new MigrationException(UriProblem ?? $"The URI of the {role} has not arrived; check the file or Secret that holds it.");
}
