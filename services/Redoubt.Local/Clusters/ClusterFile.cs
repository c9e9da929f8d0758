using System.Text.Json;
using System.Text.Json.Nodes;
using Redoubt.Control.Gateway;
using Redoubt.Control.Resources;
using Redoubt.Control.Values;

namespace Redoubt.Local.Clusters;

/// <summary>Reads <c>cluster.json</c> in each of its formats.</summary>
internal static class ClusterFile
{
    /// <summary>The current format, the first with a <see cref="StoredSpec"/>. Raise it for a member that no release may drop.</summary>
    public const int Format = 6;

    /// <summary>Reads the file, and upgrades an older format. A member that the file lacks gets its default.</summary>
    /// <exception cref="CliException">It is damaged, or has a newer format.</exception>
    public static ClusterSpec Read(string file)
    {
        try
        {
            var members = JsonNode.Parse(File.ReadAllBytes(file), new JsonNodeOptions { PropertyNameCaseInsensitive = true }) as JsonObject
                ?? throw new JsonException("it is not a JSON object");
            int format = FormatOf(members);
            if (format > Format)
            {
                throw new CliException($"{file} has format {format}; this program reads up to {Format}: use the release that wrote it.");
            }

            AddDefaults(members);
            var spec = members.Deserialize(FileJson.Indented.ClusterSpec)!;
            return format < Format ? Upgrade(spec, members) : spec;
        }
        catch (Exception e) when (e is JsonException or ArgumentException or InvalidOperationException or FormatException)
        {
            // JsonNode throws the last three exception types for a duplicate member or one of the wrong type.
            string folder = Path.GetDirectoryName(file)!.Replace("'", @"'\''", StringComparison.Ordinal);
            throw new CliException(
                $"{file} is damaged ({e.Message})",
                $"fix it, or remove the cluster with ./redoubt down --destroy --force --dir '{folder}'");
        }
    }

    private static int FormatOf(JsonObject members) => members["format"] switch
    {
        null => 1,
        JsonValue value when value.TryGetValue(out int format) && format >= 1 => format,
        _ => throw new JsonException("its format is not a positive number"),
    };

    /// <summary>Fills in missing members. The generated deserializer would make them null or 0, ignoring the initializers.</summary>
    private static void AddDefaults(JsonObject members)
    {
        if (members["name"] is null || members["volume"] is null)
        {
            throw new JsonException("it lacks the name or the volume");
        }

        var defaults = JsonSerializer.SerializeToNode(new ClusterSpec { Name = "", Volume = Guid.Empty }, FileJson.Indented.ClusterSpec)!;
        foreach (var (name, value) in defaults.AsObject())
        {
            members[name] ??= value?.DeepClone();
        }
    }

    /// <summary>Converts formats 1 to 5, which have one member per setting, and a flag on those that a manifest has declared.</summary>
    private static ClusterSpec Upgrade(ClusterSpec spec, JsonObject old)
    {
        var declared = JsonNode.Parse((string?)old["declared"] ?? "{}")!;
        var stored = StoredSpec.Empty
            .With("postgres.parameters", old["parameters"] is JsonObject { Count: > 0 } parameters ? parameters : null)
            .With("roles", declared["roles"])
            .With("databases", declared["databases"])
            .With("settings", old["settings"])
            .With("compute.prefetchMemory", (int?)old["prefetchMb"] is { } mebibytes ? $"{mebibytes}Mi" : null);

        // A setting that no manifest has declared came from a command-line option, and is stored as such.
        void Set(string path, JsonNode? value, JsonNode? isDeclared) =>
            stored = (bool?)isDeclared == true || value is null ? stored.With(path, value) : stored.WithOption(path, value);

        Set("retention", (int?)old["archiveHours"] is > 0 and var hours ? $"{hours}h" : null, old["archiveIsDeclared"]);
        Set("monitoring.loadHistory", old["loadHistory"], old["loadHistoryIsDeclared"]);
        if ((bool?)old["archiveIsDeclared"] == true && spec.Archive is not null)
        {
            stored = stored.With("objectStore.url", spec.Archive.Split('?')[0]);
        }

        if ((bool?)old["peer"]?["isDeclared"] == true)
        {
            stored = stored.With("peer.objectStore.url", spec.Peer!.Url.Split('?')[0]);
        }

        if (old["history"] is { } history)
        {
            Set("history.window", (long?)history["windowMs"] > 0 ? Length(history["windowMs"]) : HistorySpec.Off, history["isDeclared"]);
            stored = stored.With("history.maxSize", history["maxBytes"]?.ToString());
        }

        if (old["gateway"] is { } gateway)
        {
            Set("gateway", new JsonObject(), gateway["isDeclared"]);
            Set("sleepAfter", Length(gateway["sleepAfterMs"]), gateway["isDeclared"]);
            stored = stored
                .With("gateway.pool.size", gateway["poolSize"])
                .With("gateway.pool.queueLength", gateway["poolQueueLength"])
                .With("gateway.pool.queueTimeout", Length(gateway["poolQueueTimeoutMs"]))
                .With("gateway.reads", gateway["reads"] is { } reads ? $"{Enum.Parse<GatewayReads>($"{reads}", ignoreCase: true)}" : null);
        }

        return spec with
        {
            Resource = stored,
            Hba = (string?)old["hba"],
            CacheSizeMb = (int?)old["cacheSizeMb"] ?? 0,
            GatewayPort = (int?)old["gateway"]?["port"],

            // A standby cluster from before copies had an id has not run any subscription yet.
            CopyId = spec.CopyId ?? (spec.Follows is null ? null : spec.Volume),
        };
    }

    private static string? Length(JsonNode? milliseconds) =>
        milliseconds is null ? null : Duration.Format(TimeSpan.FromMilliseconds((long)milliseconds));
}
