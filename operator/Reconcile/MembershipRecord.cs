using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Reconcile;

/// <summary>
/// Stores the configuration issuer's record of one volume in a ConfigMap. The record is never read from a cache, and is replaced by
/// compare-and-swap on the resource version. So if two operators both believe that they lead, only one issues a generation.
/// </summary>
/// <param name="storageGeneration">The volume's number among the cluster's volumes.</param>
public sealed class MembershipRecord(KubeApi api, DatabaseCluster cluster, int storageGeneration, string volume) : IConfigurationStore
{
    private const string Key = "membership.json";
    private readonly ObjectKey _name = new(cluster.Metadata.NamespaceProperty, Names.Membership(cluster.Metadata.Name, storageGeneration));

    public async Task<VolumeConfiguration?> ReadAsync(CancellationToken cancellation) =>
        Decode(volume, await api.GetAsync<V1ConfigMap>(_name, cancellation));

    public async Task<bool> TryReplaceAsync(ulong generation, VolumeConfiguration configuration, CancellationToken cancellation)
    {
        var map = await api.GetAsync<V1ConfigMap>(_name, cancellation);
        if ((Decode(volume, map)?.Generation ?? 0) != generation)
        {
            return false;
        }

        string text = IssuerRecord.Encode(volume, configuration);
        try
        {
            if (map is null)
            {
                var data = new Dictionary<string, string> { [Key] = text };
                await api.CreateAsync(new V1ConfigMap { Metadata = Owners.Owned(cluster, _name.Name), Data = data }, cancellation);
            }
            else
            {
                var patch = new JsonObject
                {
                    ["metadata"] = new JsonObject { ["resourceVersion"] = map.Metadata.ResourceVersion },
                    ["data"] = new JsonObject { [Key] = text },
                };
                await api.MergePatchAsync<V1ConfigMap>(_name, patch, cancellation);
            }

            return true;
        }
        catch (KubeApiException e) when (e.IsConflict)
        {
            return false;
        }
    }

    /// <summary>The record of a volume in a ConfigMap; null: it has none.</summary>
    /// <exception cref="InvalidDataException">The record is damaged, or of a newer format.</exception>
    internal static VolumeConfiguration? Decode(string volume, V1ConfigMap? map) =>
        IssuerRecord.Decode(volume, map?.Data is { } data && data.TryGetValue(Key, out string? text) ? text : null);
}
