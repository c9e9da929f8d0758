using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A declared PostgreSQL role.</summary>
public sealed class RoleSpec
{
    [JsonPropertyName("name")] public string Name { get; set; } = "";

    /// <summary>Whether it may log in; its password is in the Secret <c>&lt;name&gt;-roles</c> under its name.</summary>
    [JsonPropertyName("login")] public bool Login { get; set; } = true;

    /// <summary>Roles whose rights it has.</summary>
    [JsonPropertyName("memberOf")] public IList<string>? MemberOf { get; set; }
}
