namespace Redoubt.EndToEnd.Failover;

/// <summary>The database of three copies and one replica that the tests of a class share.</summary>
public sealed class FailoverFixture(InstalledFixture installed) : IAsyncDisposable
{
    private Task<ReplicatedDatabase>? _database;

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        if (_database is { IsCompletedSuccessfully: true })
        {
            await installed.Target.Local.RestoreAsync();
            await (await _database).DisposeAsync();
        }
    }

    /// <summary>Creates it on first use; skips the test on any but the test cluster.</summary>
    internal Task<ReplicatedDatabase> DatabaseAsync()
    {
        var cluster = installed.Target.Local;
        string ns = $"failover-{Guid.NewGuid().ToString("N")[..6]}";
        return _database ??= SharedSetup.RunAsync(() => ReplicatedDatabase.CreateAsync(cluster, ns, copies: 3));
    }
}
