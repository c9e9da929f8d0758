using System.Collections.Concurrent;
using System.Security.Authentication;
using Redoubt.Hosting;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Storage.Nodes;

namespace Redoubt.Storage.Tenants;

/// <summary>The tenants of a node, by the id of their root. Thread-safe.</summary>
/// <param name="dedicatedTo">The only tenant that the node will ever have; null: tenants come and go.</param>
internal sealed class TenantTable(StorageNode node, TenantOptions? dedicatedTo)
{
    private readonly ConcurrentDictionary<string, Tenant> _shared = new(StringComparer.OrdinalIgnoreCase);
    private readonly Lock _adding = new();
    private bool _isClosed;

    /// <summary>The only tenant of a dedicated node; null on a shared node.</summary>
    public Tenant? Dedicated { get; } = dedicatedTo is null ? null : new Tenant(node, dedicatedTo, node.Logger);

    /// <summary>Only TLS keeps the tenants of a shared node apart.</summary>
    public bool UsesTls => Dedicated is not { Options.Tls: null };

    public IEnumerable<Tenant> All => Dedicated is null ? _shared.Values : [Dedicated];

    /// <summary>The tenant that a TLS server name asks for. A dedicated node takes any name: older clients send a constant.</summary>
    /// <exception cref="AuthenticationException">The node has no such tenant.</exception>
    public Tenant Select(string? serverName) =>
        Dedicated ?? Find(serverName ?? "") ?? throw new AuthenticationException("it names no volume of this node");

    public Tenant? Find(string volume) => _shared.GetValueOrDefault(volume);

    /// <summary>Returns the prefix that the path of a tenant's data must have on a shared node.</summary>
    public string FolderOf(string volume) => Path.Combine(new TenantFolders(node.Options.DataDir).Tenants, volume);

    /// <summary>Adds a tenant to a shared node. It restores and opens in the background.</summary>
    /// <exception cref="ConfigurationException">It cannot be on this node.</exception>
    public Tenant Add(TenantOptions options)
    {
        lock (_adding)
        {
            if (Obstacle(options) is { } why)
            {
                throw new ConfigurationException($"Volume {options.Volume} cannot be added to {node.Options.Name}: {why}.");
            }

            var tenant = _shared[options.Volume] = new Tenant(node, options, new PrefixedLogger(node.Logger, $"volume {options.Volume}"));
            _ = StartAsync(tenant);
            return tenant;
        }
    }

    /// <summary>Closes a tenant and forgets it. Its folder stays.</summary>
    public async Task RemoveAsync(Tenant tenant)
    {
        try
        {
            await tenant.DisposeAsync().ConfigureAwait(false);
        }
        finally
        {
            // The tenant stays in the table until nothing uses its folder, or a successor could open that folder too early.
            await tenant.DrainAsync().ConfigureAwait(false);
            _shared.TryRemove(new(tenant.Options.Volume, tenant));
        }
    }

    public Task CloseAsync()
    {
        lock (_adding)
        {
            _isClosed = true;
        }

        return Task.WhenAll(All.Select(tenant => tenant.DisposeAsync().AsTask()));
    }

    private static async Task StartAsync(Tenant tenant)
    {
        try
        {
            await tenant.OpenAsync().ConfigureAwait(false);
            tenant.Start();
        }
        catch (Exception e) when (!tenant.Closing.IsCancellationRequested)
        {
            tenant.Logger.TenantBroken(e.Message);
        }
    }

    private string? Obstacle(TenantOptions options) => options switch
    {
        _ when Dedicated is not null => "the node is dedicated to one cluster",
        _ when _isClosed => "the node is stopping",
        _ when !Guid.TryParseExact(options.Volume, "D", out _) => "its id is no UUID",
        _ when _shared.ContainsKey(options.Volume) => "the node has a copy of it",
        _ when !options.DataDir.StartsWith(FolderOf(options.Volume), StringComparison.Ordinal) => "its folder is not its own",
        { Tls: null } => "a shared node needs TLS",
        _ => null,
    };
}
