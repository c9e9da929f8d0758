using System.Text;
using System.Text.Json;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Hosting;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Startup;
using Redoubt.Processes;
using Redoubt.Protocol.Tls;

namespace Redoubt.Gateway.Tenants;

/// <summary>One cluster of a shared gateway. Its folder lets a restarted process go on without the operator.</summary>
internal sealed class Tenant(string folder, GatewayOptions options, ILogger logger)
{
    public const string OrderFile = "order.json";

    private volatile ClusterGateway? _gateway;
    private string? _hash, _problem;

    public string Volume => options.Volume;

    /// <summary>Null until an order is usable.</summary>
    public ClusterGateway? Gateway => _gateway;

    public bool AwaitsAgent => _gateway is { Links.HasLinked: false } gateway && gateway.Routes.Cluster.FindSleepingLogin("") is null;

    /// <summary>Applies and stores the operator's order. If its certificates are unusable, the last ones stay in use.</summary>
    public void Take(ListedTenant listed, GatewayOrder order)
    {
        _hash = listed.Hash;
        _problem = null;
        try
        {
            string link = Write("link", order.Link, order.Authorities), server = WriteServer(order);
            var own = options with { Tls = TlsIdentity.Open(link, Volume), ServerTls = new ServerCertificateFiles(server) };
            _gateway ??= new ClusterGateway(own, new GatewayMetrics(), logger);
            byte[] json = JsonSerializer.SerializeToUtf8Bytes(listed, TenantJson.Default.ListedTenant);
            WholeFile.Replace(Path.Combine(folder, OrderFile), json, isDurable: true);
        }
        catch (Exception e) when (e is TlsFilesException or IOException)
        {
            _problem = e.Message;
        }

        _gateway?.Routes.Cluster.Remember(Parse(order.Logins));
    }

    /// <param name="sleep">See <see cref="ListedTenant.WantedLogins"/>.</param>
    public ServedTenant Describe(string? sleep)
    {
        var served = new ServedTenant(_gateway?.Options.Volume, _hash, _problem);
        return _gateway?.Routes.Cluster.Kept is { } kept && ListedTenant.SleepId(kept.Agent, kept.Epoch) == sleep
            && JsonSerializer.SerializeToUtf8Bytes(kept, TenantJson.Default.KeptLogins) is { Length: <= TenantList.MaxLoginsBytes } logins
            ? served with { Sleep = sleep, Logins = logins }
            : served;
    }

    /// <summary>Ends the cluster's sessions in the background. Open transactions may finish, unless it has another volume now.</summary>
    public void Remove(bool isReplaced)
    {
        _ = _gateway is { } gateway ? EndAsync(gateway, isReplaced) : null;
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task EndAsync(ClusterGateway gateway, bool isReplaced)
    {
        if (!isReplaced)
        {
            await gateway.StopAsync(gateway.Options.StopTimeout);
        }

        foreach (var route in gateway.Routes.Branches.Append(gateway.Routes.Cluster))
        {
            route.Close("the gateway no longer serves this volume");
            gateway.Sessions.PrimaryChanged(route);
        }

        await gateway.StopAsync(TimeSpan.Zero);
        await gateway.DisposeAsync();
    }

    private static KeptLogins? Parse(byte[]? logins)
    {
        try
        {
            return logins is null or [] ? null : JsonSerializer.Deserialize(logins, TenantJson.Default.KeptLogins);
        }
        catch (JsonException)
        {
            // Without login data, PostgreSQL is woken to authenticate the client.
            return null;
        }
    }

    private string WriteServer(GatewayOrder order)
    {
        const string Name = "server";
        try
        {
            if (order.Given is not null)
            {
                // Throws for unusable files, before they replace the last usable ones.
                _ = new ServerCertificateFiles(Write("given", order.Given, ""));
            }

            return Write(Name, order.Given ?? order.Server, "");
        }
        catch (TlsFilesException)
        {
            _problem = "the Secret of spec.tls needs a tls.crt and its tls.key; clients see the last usable one, or the cluster's own";
            return Directory.Exists(Path.Combine(folder, Name)) ? Path.Combine(folder, Name) : Write(Name, order.Server, "");
        }
    }

    private string Write(string name, IssuedCertificate issued, string authorities)
    {
        string path = Directory.CreateDirectory(Path.Combine(folder, name)).FullName;
        Put(TlsIdentity.AuthoritiesFile, authorities);
        Put(TlsIdentity.CertificateFile, issued.Certificate);
        Put(TlsIdentity.KeyFile, issued.Key);
        return path;

        void Put(string file, string text) => WholeFile.Replace(Path.Combine(path, file), Encoding.UTF8.GetBytes(text), isDurable: true);
    }
}
