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

    // The attributes of CREATE ROLE. Null leaves one to SQL.
    [JsonPropertyName("superuser")] public bool? Superuser { get; set; }
    [JsonPropertyName("createdb")] public bool? CreateDb { get; set; }
    [JsonPropertyName("createrole")] public bool? CreateRole { get; set; }
    [JsonPropertyName("inherit")] public bool? Inherit { get; set; }
    [JsonPropertyName("replication")] public bool? Replication { get; set; }
    [JsonPropertyName("bypassrls")] public bool? BypassRls { get; set; }
    [JsonPropertyName("connectionLimit")] public int? ConnectionLimit { get; set; }
    [JsonPropertyName("validUntil")] public string? ValidUntil { get; set; }
    [JsonPropertyName("comment")] public string? Comment { get; set; }

    /// <summary><c>present</c>, or <c>absent</c> to drop the role; null: present.</summary>
    [JsonPropertyName("ensure")] public string? Ensure { get; set; }

    /// <summary>The source of the role's password; null: Redoubt generates one if the role may log in.</summary>
    [JsonPropertyName("passwordSecret")] public PasswordSecretSpec? PasswordSecret { get; set; }

    /// <summary>Whether the role has no password, as for logins by certificate.</summary>
    [JsonPropertyName("disablePassword")] public bool? DisablePassword { get; set; }

    [JsonPropertyName("connectionSecret")] public ConnectionSecretSpec? ConnectionSecret { get; set; }

    /// <summary>Whether Redoubt keeps a password for the role.</summary>
    public bool HasPassword() => Ensure != "absent" && DisablePassword != true && (Login || PasswordSecret is not null);
}
