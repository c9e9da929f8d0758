using System.Security.Cryptography.X509Certificates;

namespace Redoubt.EndToEnd;

/// <summary>The cluster of one copy that <see cref="Collections.Small"/> shares, in a namespace of its own.</summary>
public sealed class SmallFixture(InstalledFixture installed) : IAsyncDisposable
{
    private Task<Database>? _database;

    /// <summary>The CA whose certificates admit the role <c>gauss</c>, until a test replaces the Secret <c>staff</c>.</summary>
    public X509Certificate2 Staff { get; } = Authority.Create("Staff");

    /// <summary>Creates it on first use, and waits until it is whole.</summary>
    public async Task<Database> DatabaseAsync()
    {
        var target = installed.Target;
        var database = await (_database ??= SharedSetup.RunAsync(() => CreateAsync(target)));
        await database.IsWholeAsync();
        return database;
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        Staff.Dispose();
        if (_database is { IsCompletedSuccessfully: true })
        {
            await (await _database).DeleteNamespaceAsync();
        }
    }

    private async Task<Database> CreateAsync(Target target)
    {
        var database = new Database(target, $"{installed.Namespace}-small", "small");
        await target.MakeNamespaceAsync(database.Namespace);
        string said = await database.ApplyAsync($$"""
            apiVersion: v1
            kind: Secret
            metadata: {name: staff}
            stringData: {ca.crt: "{{Staff.ExportCertificatePem().ReplaceLineEndings(@"\n")}}"}
            ---
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: small}
            spec:
              deletionPolicy: Delete
              compute: {cacheSize: 1Gi, resources: {limits: {memory: 384Mi}, requests: {cpu: 50m, memory: 128Mi} } }
              storage: {copies: 1, size: 1Gi, resources: {requests: {cpu: 50m, memory: 128Mi} } }
              tls: {clientCASecretName: staff}
              postgres: {pgHBA: [hostssl all gauss 0.0.0.0/0 cert]}
              roles: [{name: gauss}]
            """);
        Assert.Contains("databasecluster.redoubt.dev/small created", said, StringComparison.Ordinal);
        await database.IsWholeAsync();
        return database;
    }
}
