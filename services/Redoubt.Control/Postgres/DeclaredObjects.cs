using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Control.Resources;

namespace Redoubt.Control.Postgres;

/// <summary>The roles, databases and extensions that a manifest declares: <c>declared.json</c>, which the agent reads.</summary>
public sealed record DeclaredObjects(IReadOnlyList<DeclaredObjects.Role>? Roles, IReadOnlyList<DeclaredObjects.Database>? Databases)
{
    /// <summary>What the spec declares; null when it is nothing. The application's database is listed only for its extensions.</summary>
    public static DeclaredObjects? Of(DatabaseClusterSpec spec)
    {
        List<Role> roles = [.. (spec.Roles ?? []).Select(r => new Role(r.Name, r.Login, r.MemberOf?.ToList()))];
        List<Database> databases = [.. (spec.Databases ?? []).Select(d => new Database(d.Name, d.Owner, d.Extensions?.ToList()))];
        if (spec.Database.Extensions is { Count: > 0 } extensions)
        {
            databases.Insert(0, new Database(spec.Database.Name, null, [.. extensions]));
        }

        return roles.Count == 0 && databases.Count == 0 ? null : new DeclaredObjects(roles, databases);
    }

    /// <summary>The message about declared objects that SQL has changed since, which a compute reports as <c>changedBySql</c>.</summary>
    public static string DescribeChanges(IEnumerable<string> changes) =>
        $"SQL has changed what the manifest or a Secret sets, and that stays until they change: {string.Join("; ", changes)}";

    /// <summary>The inverse of <see cref="ToJson"/>.</summary>
    public static DeclaredObjects Parse(string json)
    {
        var declared = JsonSerializer.Deserialize(json, DeclaredJson.Default.DeclaredObjects) ?? throw new JsonException("It is null.");
        string?[] names =
        [
            .. (declared.Roles ?? []).SelectMany(r => (r?.MemberOf ?? []).Append(r?.Name)),
            .. (declared.Databases ?? []).SelectMany(d => (d?.Extensions ?? []).Append(d?.Name)),
        ];
        return names.Contains(null) ? throw new JsonException("A name is missing.") : declared;
    }

    /// <summary>The JSON document. Its bytes are part of the hash of the operator's ConfigMap.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, DeclaredJson.Default.DeclaredObjects);

    /// <param name="Login">Whether the role may log in.</param>
    /// <param name="MemberOf">The roles that this role is a member of.</param>
    public sealed record Role(string Name, bool Login, IReadOnlyList<string>? MemberOf);

    /// <param name="Owner">The role that owns the database; null: the owner is not declared.</param>
    public sealed record Database(string Name, string? Owner, IReadOnlyList<string>? Extensions);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(DeclaredObjects))]
internal sealed partial class DeclaredJson : JsonSerializerContext;
