using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>Barman's object store, from the Cluster itself or from the ObjectStore that its plugin names.</summary>
internal static partial class ArchiveMapping
{
    public static readonly Reason BarmanVariable = Reason.Unsupported(
        "These variables are for Barman. Storage archives with spec.objectStore, and takes variables in spec.storage.podTemplate.env.");

    private const string Plugin = "barman-cloud.cloudnative-pg.io";
    private const string AmazonEndpoint = "https://s3.amazonaws.com";

    private static readonly Reason OfBarman = Reason.Needless("These tune Barman. Storage compresses and uploads the archive itself.");

    public static void Apply(ClusterDraft draft)
    {
        var backup = draft.Old["backup"];
        backup["target"].Omit(OfBarman);
        backup["volumeSnapshot"].Omit(Reason.Needless("Storage takes snapshots itself, without a CSI driver."));
        var (configuration, retention, server) = Source(draft);
        var unused = Reason.Unsupported("No archive is made from these. Write spec.objectStore and spec.retention.");
        Array.ForEach([backup["barmanObjectStore"], backup["retentionPolicy"], retention], field => field.OmitRest(unused));
        if (configuration.Exists && StoreOf(draft, configuration, server.Take() ?? draft.Cluster.Name) is { } store)
        {
            draft.Spec.Put("objectStore", store);
            draft.Spec.Put("retention", DaysOf(retention));
            draft.Notes.Add(
                $"It archives to {store["url"]}, beside Barman's folder. Redoubt can neither restore nor expire Barman's backups.");
            server.Omit(Reason.Needless("This names Barman's folder. The new archive has its own."));
        }
        else
        {
            draft.Notes.Add("It has no backup until you write spec.objectStore.");
        }
    }

    private static (Field Configuration, Field Retention, Field Server) Source(ClusterDraft draft)
    {
        var backup = draft.Old["backup"];
        var source = (backup["barmanObjectStore"], backup["retentionPolicy"], backup["barmanObjectStore.serverName"]);
        foreach (var plugin in draft.Old["plugins"].Items)
        {
            if (plugin.TakeName() != Plugin || plugin["enabled"].TakeFlag() == false)
            {
                plugin.Omit(Reason.Unsupported("Redoubt has no plugins. A sidecar goes into spec.compute.podTemplate."));
                continue;
            }

            var reference = plugin["parameters.barmanObjectName"];
            if (draft.Cluster.Resolve(draft.Inputs, "ObjectStore", reference.Take()) is not [var store])
            {
                plugin.Refuse("names no single ObjectStore of the files, so the new cluster would have no backup; add its file with -f");
                continue;
            }

            draft.Include(store);
            plugin["isWALArchiver"].Take();
            store.Spec["instanceSidecarConfiguration.env"].OmitRest(BarmanVariable);
            store.Spec["instanceSidecarConfiguration"].OmitRest(OfBarman);
            source = (store.Spec["configuration"], store.Spec["retentionPolicy"], plugin["parameters.serverName"]);
        }

        return source;
    }

    /// <summary>Null if Redoubt cannot use the store.</summary>
    private static JsonObject? StoreOf(ClusterDraft draft, Field configuration, string server)
    {
        // Barman writes below DESTINATION/SERVER. A sibling of that folder stays within what the credentials may reach.
        string destination = configuration["destinationPath"].Take()?.TrimEnd('/') ?? "";
        string folder = server == draft.Name ? $"{draft.Name}-archive" : draft.Name;
        var azure = configuration["azureCredentials"];
        var store = new JsonObject();
        if (S3Pattern().IsMatch(destination))
        {
            store["url"] = $"{destination}/{folder}";
            MapS3(draft, configuration, store);
        }
        else if (AzurePattern().Match(destination) is { Success: true } match
            && !azure["connectionString"].Exists && !azure["storageSasToken"].Exists)
        {
            store["url"] = $"azure://{match.Groups["account"]}{match.Groups["path"]}/{folder}";
            store.Put("azureCredentials.storageKey", KeyOf(azure["storageKey"]));
            azure["storageAccount"].Omit(Reason.Needless("The archive's URL names the account."));
            Array.ForEach(["inheritFromAzureAD", "useDefaultAzureCredentials"], field => azure[field].TakeFlag());
        }
        else
        {
            configuration["destinationPath"].TakeLiteral();
            configuration.Omit(Reason.Unsupported(
                "Redoubt archives to s3:// with a plain path, or to Azure with an account key or workload identity. "
                + "For Google Cloud Storage, create an HMAC key. Write spec.objectStore."));
            return null;
        }

        if (store["s3Credentials"] is null && store["azureCredentials"] is null)
        {
            draft.Notes.Add($"The archive uses the pods' cloud identity. Let the ServiceAccount {draft.Name} assume it.");
        }

        store.Put("endpointCA", KeyOf(configuration["endpointCA"]));
        foreach (var part in (Field[])[configuration["wal"], configuration["data"]])
        {
            part.OmitRest(OfBarman);
            foreach (var arguments in part.Entries.Values.Where(field => field.Mentions("--")))
            {
                arguments.Omit(Reason.Unsupported("Redoubt does not run Barman. A KMS key goes into spec.objectStore.kmsKeyId."));
            }
        }

        var tags = Reason.Unsupported("The archive's objects have no tags. Match their folder in the bucket's rules.");
        configuration["tags"].Omit(tags);
        configuration["historyTags"].Omit(tags);
        configuration.OmitRest(Reason.Unknown);
        return store;
    }

    private static void MapS3(ClusterDraft draft, Field configuration, JsonObject store)
    {
        var credentials = configuration["s3Credentials"];
        string? endpoint = configuration["endpointURL"].Take();
        bool encryptsItself = endpoint is not null && SelfEncryptingPattern().IsMatch(endpoint);
        string? region = encryptsItself ? "auto" : RegionOf(draft, endpoint);
        if (region is null && (endpoint is null || endpoint.TrimEnd('/') == AmazonEndpoint))
        {
            endpoint = AmazonEndpoint;
            draft.Notes.Add(
                "The manifest has no region for the bucket. Replace spec.objectStore.endpoint by region, such as eu-central-1.");
        }

        store.Put("endpoint", endpoint);
        store.Put("region", region);
        foreach (string key in (string[])["accessKeyId", "secretAccessKey", "sessionToken"])
        {
            store.Put($"s3Credentials.{key}", KeyOf(credentials[key]));
        }

        credentials["inheritFromIAMRole"].TakeFlag();
        credentials["region"].Omit(Reason.Unsupported("The region cannot come from a Secret. Write it in spec.objectStore.region."));
        credentials["sseCustomerKey"].Refuse(
            "has no equivalent, and the archive would lack that key; remove it, and add spec.objectStore.encryptionKey to the output");
        configuration["s3AddressingStyle"].Omit(OfBarman);

        // One setting covers WAL and base backups, so the stricter one counts.
        Field[] encryptions = [configuration["wal.encryption"], configuration["data.encryption"]];
        if (encryptsItself)
        {
            Array.ForEach(encryptions, field => field.Omit(Reason.Needless("This store encrypts every object by itself.")));
        }
        else
        {
            List<string?> kinds = [.. encryptions.Select(field => field.TakeLiteral())];
            store.Put("serverSideEncryption", kinds.Contains("aws:kms") ? "aws:kms" : kinds.Find(kind => kind is not null));
        }
    }

    /// <summary>Barman finds the region in its variables, or in Amazon's host name.</summary>
    private static string? RegionOf(ClusterDraft draft, string? endpoint)
    {
        var ofSidecar = draft.PartsOf("ObjectStore").SelectMany(store => store.Spec["instanceSidecarConfiguration.env"].Items);
        var variable = ofSidecar.Concat(draft.Old["env"].Items)
            .FirstOrDefault(item => item["name"].Text is "AWS_REGION" or "AWS_DEFAULT_REGION" && item["value"].Exists);
        if (variable is not null)
        {
            variable.TakeName();
            return variable["value"].Take();
        }

        return RegionPattern().Match(endpoint ?? "") is { Success: true } match ? match.Groups[1].Value : null;
    }

    private static JsonObject? KeyOf(Field reference) =>
        reference.Exists ? new JsonObject { ["name"] = reference.TakeName(), ["key"] = reference["key"].Take() } : null;

    private static string? DaysOf(Field retention)
    {
        if (retention.TakeLiteral() is not { } policy)
        {
            return null;
        }

        if (RetentionPattern().Match(policy) is not { Success: true } match)
        {
            retention.Refuse("is not a number of days, weeks or months; write for example 30d");
            return null;
        }

        int days = policy[^1] switch { 'w' => 7, 'm' => 31, _ => 1 };
        return $"{int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture) * days}d";
    }

    [GeneratedRegex(@"^s3://([-A-Za-z0-9_.=/]|\$\{[^}]*\})+\z")]
    private static partial Regex S3Pattern();

    [GeneratedRegex(@"^https://(?<account>[^./]+)\.blob\.core\.windows\.net(?<path>/.+)\z")]
    private static partial Regex AzurePattern();

    [GeneratedRegex(@"[/.](storage\.googleapis|r2\.cloudflarestorage)\.com([:/]|\z)")]
    private static partial Regex SelfEncryptingPattern();

    [GeneratedRegex(@"^https://s3[.-]([a-z]{2}(?:-[a-z]+)+-[0-9])\.amazonaws\.com")]
    private static partial Regex RegionPattern();

    [GeneratedRegex(@"^([1-9][0-9]{0,3})[dwm]\z")]
    private static partial Regex RetentionPattern();
}
