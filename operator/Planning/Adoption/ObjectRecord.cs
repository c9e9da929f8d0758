using System.Text.Json;
using System.Text.Json.Serialization;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Adoption;

/// <summary>
/// The value of <see cref="RecordAnnotation"/>: what an object needs to find its data when it comes back without its uid and its status
/// (docs/decisions/0229). A status that names data always wins over it.
/// </summary>
public sealed record ObjectRecord
{
    /// <summary>The annotation value with which a user lets an object adopt the stored data of its name.</summary>
    public const string Restored = "restored";

    private const int CurrentFormat = 1;
    private const string VeleroLabel = "velero.io/restore-name";

    [JsonPropertyName("format")] public int Format { get; init; } = CurrentFormat;

    /// <summary>The object's name. A manifest that is copied under another name must not adopt the original's data.</summary>
    [JsonPropertyName("name")] public string? Name { get; init; }

    /// <summary>The uid of the object to which <see cref="IsNew"/> applies.</summary>
    [JsonPropertyName("uid")] public string? Uid { get; init; }

    /// <summary>The object is new, and must not adopt stored data that has its name.</summary>
    [JsonPropertyName("new")] public bool? IsNew { get; init; }

    /// <summary>The object came from a backup without a record, as the objects of 0.3.0 do.</summary>
    [JsonPropertyName("restored")] public bool? IsRestored { get; init; }

    [JsonPropertyName("cluster")] public DatabaseClusterStatus? Cluster { get; init; }
    [JsonPropertyName("branch")] public DatabaseBranchStatus? Branch { get; init; }
    [JsonPropertyName("snapshot")] public DatabaseSnapshotStatus? Snapshot { get; init; }
    [JsonPropertyName("stream")] public ChangeStreamStatus? Stream { get; init; }

    /// <summary>Whether the object may have had data before. No new data is then created for it unless the user asks.</summary>
    [JsonIgnore]
    public bool HasPast => IsRestored == true || this is not { Cluster: null, Branch: null, Snapshot: null, Stream: null };

    /// <summary>Reads an object's record: empty if it has none, and only <see cref="IsRestored"/> if it is unreadable.</summary>
    public static ObjectRecord On(IMetadata<V1ObjectMeta> value)
    {
        try
        {
            return value.Metadata.Annotation(RecordAnnotation.Key) switch
            {
                null => new(),
                RecordAnnotation.New => new() { IsNew = true },
                Restored => new() { IsRestored = true },
                var text => KubernetesJson.Deserialize<ObjectRecord>(text) switch
                {
                    not { Format: CurrentFormat, Name: not null } => new() { IsRestored = true },
                    var copied when copied.Name != value.Name() => new() { IsNew = true },
                    var saved when saved.Uid != value.Uid() => saved with { IsNew = null },
                    var own => own,
                },
            };
        }
        catch (Exception e) when (e is JsonException or FormatException)
        {
            return new() { IsRestored = true };
        }
    }

    /// <summary>Computes the record that an object should have now, from its status and its present record.</summary>
    public static ObjectRecord For(IMetadata<V1ObjectMeta> value)
    {
        var record = On(value);
        if (DurableStatus.Of(value) is { } durable)
        {
            record = durable with { IsRestored = record.IsRestored };
        }
        else if (value.Metadata.Annotation(RecordAnnotation.Key) is null && ComesFromBackup(value))
        {
            record = record with { IsRestored = true };
        }

        return record with { Name = value.Name(), Uid = value.Uid() };
    }

    /// <summary>The command by which an object stops looking for its data.</summary>
    public static string MarkNewCommand(string kind, string name) =>
        $"kubectl annotate {kind} {name} --overwrite {RecordAnnotation.Key}={RecordAnnotation.New}";

    /// <summary>The operator writes the record before its finalizer, and marks the snapshots that it creates as new.</summary>
    private static bool ComesFromBackup(IMetadata<V1ObjectMeta> value)
    {
        var metadata = value.Metadata;
        bool hasTrace = metadata.Label(VeleroLabel) is not null
            || metadata.Finalizers?.Any(f => f.StartsWith(DatabaseCluster.Group + "/", StringComparison.Ordinal)) == true;
        return value switch
        {
            // The API server gives each object a default status, which has no phase.
            DatabaseSnapshot { Status: null or { Phase: null } } =>
                hasTrace || metadata.Label(Names.ScheduleLabel) is not null || metadata.Label(Names.ManagedByLabel) == Names.ManagedBy,
            DatabaseCluster { Status: null or { Phase: null } } or DatabaseBranch { Status: null or { Phase: null } } => hasTrace,
            _ => false,
        };
    }
}
