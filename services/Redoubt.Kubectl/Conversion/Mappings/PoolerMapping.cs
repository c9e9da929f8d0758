using System.Globalization;
using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>Poolers. A cluster has one set of gateways, which replaces all that lead to the primary.</summary>
internal static class PoolerMapping
{
    private const int MostGateways = 9;
    private const int DefaultPoolSize = 20;
    private const int LongestQueueSeconds = 9999;

    /// <summary>A gateway cannot apply these, so the custom resource refuses them beside one.</summary>
    private static readonly string[] CipherParameters = ["ssl_ciphers", "ssl_tls13_ciphers", "ssl_ecdh_curve", "ssl_groups"];

    private static readonly Reason OfPgBouncer = Reason.Needless("These tune PgBouncer, which the gateway replaces.");

    public static void Apply(ClusterDraft draft)
    {
        bool restrictsCiphers = CipherParameters.Any(name => draft.Spec.Find($"postgres.parameters.{name}") is not null);
        foreach (var pooler in draft.PartsOf("Pooler"))
        {
            RefuseAccessRules(pooler.Spec["pgbouncer"]);

            // The gateway leads to the primary, where the clients of a pool for replicas could write.
            string target = pooler.Spec["type"].TakeLiteral() ?? "rw";
            if (target != "rw")
            {
                OmitPool(pooler.Spec, Reason.Unsupported(
                    "Redoubt has no pool for replicas alone. Connect directly, or let spec.gateway.reads send reads to replicas."));
            }
            else if (restrictsCiphers)
            {
                OmitPool(pooler.Spec, Reason.Unsupported(
                    "A gateway cannot apply the cluster's ciphers and curves. For one, remove those ssl_ parameters and convert again."));
            }
            else
            {
                MapGateway(draft, pooler.Spec);
                target = "gateway";
            }

            var template = pooler.Spec["serviceTemplate"];
            template["metadata.name"].Omit(Reason.Needless("A Pooler's Service is named after the Pooler."));
            string service = template.Exists ? ServiceMapping.Add(draft, pooler.Name, target, template) : $"{draft.Name}-{target}";
            draft.Notes.Add($"Clients of the Pooler {pooler.Name} connect to {service}.");
        }

        if (draft.Spec.Find("gateway") is not null && draft.Spec.Find("postgres.pgHBA") is not null)
        {
            draft.Notes.Add(
                "Behind the gateway, pgHBA must admit both the client's address and the gateway's, by a method other than cert.");
        }
    }

    /// <summary>The Pooler's Service is still carried, and leads to PostgreSQL directly.</summary>
    private static void OmitPool(Field pooler, Reason reason)
    {
        pooler["pgbouncer"].Omit(reason);
        pooler.OmitRest(reason);
    }

    private static void RefuseAccessRules(Field pgBouncer)
    {
        const string Advice = "write the restriction into spec.postgresql.pg_hba of the Cluster, and remove this field";
        if (pgBouncer["pg_hba"].Items.Count > 0)
        {
            pgBouncer["pg_hba"].Refuse($"has no equivalent, because the gateway applies the cluster's rules; {Advice}");
        }

        pgBouncer["authQuery"].Refuse($"may restrict who logs in, and the gateway admits every role that PostgreSQL does; {Advice}");
        foreach (var (name, parameter) in pgBouncer["parameters"].Entries)
        {
            bool restricts = name switch
            {
                "client_tls_sslmode" => parameter.Text is not ("disable" or "allow" or "prefer"),
                "auth_type" => parameter.Text is not ("hba" or "md5" or "scram-sha-256"),
                _ => name.StartsWith("client_tls", StringComparison.Ordinal),
            };
            if (restricts)
            {
                parameter.Refuse("restricts clients, and the gateway applies only the cluster's pg_hba and TLS versions; "
                    + "write the restriction there, such as hostnossl all all all reject, and remove this parameter");
            }
        }
    }

    private static void MapGateway(ClusterDraft draft, Field pooler)
    {
        var pgBouncer = pooler["pgbouncer"];
        bool isFirst = draft.Spec.Find("gateway") is null;
        long instances = pooler["instances"].TakeNumber() ?? 1;
        Raise(draft, "gateway.instances", Math.Clamp(instances, 1, MostGateways));
        if (instances is < 1 or > MostGateways)
        {
            pooler["instances"].Omit(Reason.Unsupported($"A cluster has 1 to {MostGateways} gateways. Check spec.gateway.instances."));
        }

        if (pgBouncer["poolMode"].TakeLiteral() == "transaction")
        {
            Raise(draft, "gateway.pool.size", Math.Max(1, pgBouncer["parameters.default_pool_size"].TakeNumber() ?? DefaultPoolSize));
            MapQueueTimeout(draft, pgBouncer["parameters.query_wait_timeout"]);
        }

        if (!isFirst)
        {
            draft.Notes.Add(
                "One set of gateways serves all clients, with the largest of the Poolers' sizes. A pooled session keeps its state.");
        }

        if (pooler["monitoring.enablePodMonitor"].TakeFlag() == true)
        {
            draft.Spec.Put("monitoring.podMonitor", true);
        }

        OmitTheRest(pooler, pgBouncer);
    }

    private static void MapQueueTimeout(ClusterDraft draft, Field seconds)
    {
        const string Path = "gateway.pool.queueTimeout";
        string? written = seconds.Take();
        if (int.TryParse(written, CultureInfo.InvariantCulture, out int wait) && wait is > 0 and <= LongestQueueSeconds)
        {
            draft.Spec.Put(Path, (string?)draft.Spec.Find(Path) ?? $"{wait}s");
        }

        if ((string?)draft.Spec.Find(Path) != $"{written}s")
        {
            seconds.Omit(Reason.Unsupported("All pools have one finite wait for a backend. Check spec.gateway.pool.queueTimeout."));
        }
    }

    private static void OmitTheRest(Field pooler, Field pgBouncer)
    {
        foreach (var (name, parameter) in pgBouncer["parameters"].Entries.Where(entry => entry.Value.Text != "0"))
        {
            string? instead = name switch
            {
                "max_client_conn" => "REDOUBT_GATEWAY_MAX_CLIENTS in spec.settings",
                "max_db_connections" or "max_user_connections" or "max_db_client_connections" or "max_user_client_connections" =>
                    "connectionLimit in spec.databases or spec.roles",
                "query_timeout" or "transaction_timeout" or "idle_transaction_timeout" or "client_idle_timeout" =>
                    "PostgreSQL's timeouts in spec.postgres.parameters",
                _ => null,
            };
            if (instead is not null)
            {
                parameter.Omit(Reason.Unsupported($"A pool has no such limits. Use {instead}."));
            }
        }

        var certificate = Reason.Unsupported("The gateway shows clients the cluster's certificate. Name yours in spec.tls.");
        pgBouncer["clientTLSSecret"].Omit(certificate);
        pgBouncer["parameters"].OmitRest(OfPgBouncer);
        Array.ForEach(
            ["authQuerySecret", "clientCASecret", "serverCASecret", "serverTLSSecret", "image", "imageCatalogRef", "paused"],
            field => pgBouncer[field].Omit(OfPgBouncer));
        Array.ForEach(["deploymentStrategy", "serviceAccountName", "monitoring"], field => pooler[field].OmitRest(OfPgBouncer));
        pooler["template"].Omit(Reason.Unsupported(
            "The gateways have no pod template. Use spec.gateway.resources, spec.scheduling and spec.podMetadata."));
    }

    private static void Raise(ClusterDraft draft, string path, long least) =>
        draft.Spec.Put(path, Math.Max(least, (long?)draft.Spec.Find(path) ?? 0));
}
