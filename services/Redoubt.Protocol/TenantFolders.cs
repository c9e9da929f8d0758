using Redoubt.Protocol.V1;

namespace Redoubt.Protocol;

/// <summary>The folders of a pool node's tenants. A folder's name identifies its tenant, so no damaged file can hide the owner.</summary>
internal sealed class TenantFolders(string node)
{
    public string Tenants => Path.Combine(node, "tenants");

    /// <summary>Has an empty folder for each tenant that was deleted.</summary>
    public string Tombstones => Path.Combine(node, "deleted");

    public static bool IsValid(TenantId? id) => id is not null && IsUuid(id.Volume) && IsUuid(id.Placement);

    public string Of(TenantId id) => Path.Combine(Tenants, NameOf(id));

    /// <summary>What a dedicated process has as its data directory.</summary>
    public string DataOf(TenantId id) => Path.Combine(Of(id), "data");

    public string OrderOf(TenantId id) => Path.Combine(Of(id), "tenant.json");

    public string TombstoneOf(TenantId id) => Path.Combine(Tombstones, NameOf(id));

    public IEnumerable<TenantId> List() => (Directory.Exists(Tenants) ? Directory.GetDirectories(Tenants) : [])
        .Select(folder => Path.GetFileName(folder).Split('.', 2))
        .Select(parts => new TenantId { Volume = parts[0], Placement = parts is [_, var placement] ? placement : "" }).Where(IsValid);

    private static string NameOf(TenantId id) => $"{id.Volume}.{id.Placement}";

    private static bool IsUuid(string text) => Guid.TryParseExact(text, "D", out var id) && id.ToString("D") == text;
}
