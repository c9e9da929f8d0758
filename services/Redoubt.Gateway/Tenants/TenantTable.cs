using System.Diagnostics;
using System.Text.Json;
using Redoubt.Control.Environments;
using Redoubt.Control.Gateway;
using Redoubt.Control.Values;
using Redoubt.Gateway.Hosting;
using Redoubt.Gateway.Startup;
using Redoubt.Gateway.Wire;
using Redoubt.Hosting;
using Redoubt.Postgres.Wire;
using Redoubt.Processes;

namespace Redoubt.Gateway.Tenants;

/// <summary>The clusters of a shared gateway. Only the operator's lists add any, and none is the default (docs/decisions/0283).</summary>
internal sealed class TenantTable : IClusters
{
    private readonly Lock _changing = new();
    private readonly GatewayOptions _options;
    private readonly ILogger _logger;
    private readonly string _folder, _listedFile;
    private volatile Dictionary<string, Tenant> _byName = [], _byVolume = [];
    private long _listedAt;

    /// <summary>Serves the clusters whose orders an earlier process has stored in the folder.</summary>
    /// <exception cref="ConfigurationException">TLS is off.</exception>
    public TenantTable(GatewayOptions options, ILogger logger)
    {
        if (options is not { Tls: not null, ServerTls: not null })
        {
            throw new ConfigurationException($"A shared gateway needs TLS; set {Variables.TlsDir} and {Variables.ServerTlsDir}.");
        }

        (_options, _logger, _folder) = (options, logger, options.TenantsDir!);
        _listedFile = Path.Combine(_folder, "listed");
        Directory.CreateDirectory(_folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        if (File.Exists(_listedFile))
        {
            var orders = Directory.GetFiles(_folder, Tenant.OrderFile, SearchOption.AllDirectories).Select(File.ReadAllBytes);
            Take(new TenantList([.. orders.Select(json => JsonSerializer.Deserialize(json, TenantJson.Default.ListedTenant)!)]));
        }
    }

    public IReadOnlyCollection<ClusterGateway> All => [.. _byName.Values.Select(tenant => tenant.Gateway).OfType<ClusterGateway>()];

    /// <summary>True once all orders have arrived and their agents have had time to link. It stays true when clusters are added.</summary>
    public bool IsReady => field = field || (Volatile.Read(ref _listedAt) is not 0 and var at
        && (Stopwatch.GetElapsedTime(at) >= _options.StartTimeout || !_byName.Values.Any(tenant => tenant.AwaitsAgent)));

    public ClusterGateway? Find(string name) => _byName.GetValueOrDefault(name)?.Gateway;

    public (ClusterGateway? Cluster, string? Branch) NamedBy(string serverName) =>
        ClusterOption.NamedBy(serverName) is var (name, branch) ? (Find(name), branch) : default;

    public bool Serves(string name) => Find(name) is not null;

    public ClusterGateway Select(ClusterGateway? named, string? option)
    {
        var chosen = option is null ? named : Find(option);
        string? problem = (chosen, option) switch
        {
            (null, null) => "this gateway is shared, and the connection names none of its clusters; use the host "
                + $"NAME-gateway.NAMESPACE.svc with sslmode=require, or the options \"-c {ClusterOption.Name}=NAMESPACE/NAME\"",
            (null, _) => $"this gateway does not serve {UserText.Quote(option)}; check that {ClusterOption.Name} is NAMESPACE/NAME",
            _ when named is not null && chosen != named =>
                $"the server name and {ClusterOption.Name} select different clusters; use one of them",
            _ => null,
        };
        return problem is null ? chosen! : throw new RefusedException(SqlStates.ConnectionRejected, problem);
    }

    public ClusterGateway? OfAgent(string serverName) =>
        serverName == _options.Volume ? null : _byVolume.GetValueOrDefault(serverName)?.Gateway;

    public TenantListAnswer Take(TenantList list)
    {
        lock (_changing)
        {
            var volumes = list.Tenants.ToDictionary(listed => listed.Name, listed => listed.Volume);
            var tenants = _byName.Where(each => volumes.GetValueOrDefault(each.Key) == each.Value.Volume).ToDictionary();
            _byName.Keys.Except(tenants.Keys).ToList().ForEach(name => _byName[name].Remove(isReplaced: volumes.ContainsKey(name)));
            foreach (var listed in list.Tenants.Where(listed => listed.Order is not null))
            {
                var tenant = tenants.GetValueOrDefault(listed.Name) ?? Create(listed);
                tenants[listed.Name] = tenant;
                tenant.Take(listed, listed.Order!);
            }

            var byVolume = tenants.Values.ToDictionary(tenant => tenant.Volume);
            _byName = tenants;
            _byVolume = byVolume;
            if (_listedAt == 0 && list.Tenants.All(listed => listed.Hash is null || tenants.ContainsKey(listed.Name)))
            {
                File.WriteAllText(_listedFile, "");
                Volatile.Write(ref _listedAt, Stopwatch.GetTimestamp());
            }

            return Answer(list);
        }
    }

    private Tenant Create(ListedTenant listed) => new(
        Path.Combine(_folder, Uri.EscapeDataString(listed.Name)), _options with { Volume = listed.Volume },
        new PrefixedLogger(_logger, listed.Name));

    private TenantListAnswer Answer(TenantList list)
    {
        Dictionary<string, ServedTenant> served = [];
        int loginsLeft = TenantList.MaxCarried;
        foreach (var listed in list.Tenants.Where(listed => _byName.ContainsKey(listed.Name)))
        {
            served[listed.Name] = _byName[listed.Name].Describe(loginsLeft > 0 ? listed.WantedLogins : null);
            loginsLeft -= served[listed.Name].Logins is null ? 0 : 1;
        }

        return new TenantListAnswer(_options.Name, served);
    }
}
