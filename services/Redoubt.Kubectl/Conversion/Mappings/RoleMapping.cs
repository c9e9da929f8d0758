using System.Text.Json.Nodes;
using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>
/// <c>managed.roles</c> and DatabaseRoles. A declared role exists before the import, and keeps its password. So a role whose password only
/// PostgreSQL knows is not declared: the import creates it, with that password.
/// </summary>
internal static class RoleMapping
{
    public static readonly Reason Absent = Reason.Needless("These are dropped in the old cluster, and the import copies only what exists.");

    public static readonly Reason Retained =
        Reason.Unsupported("Redoubt drops nothing when an entry is removed. Write ensure: absent then.");

    private static readonly string[] Privileges = ["superuser", "createdb", "createrole", "replication", "bypassrls"];

    public static void Apply(ClusterDraft draft)
    {
        List<(Field Role, JsonObject Entry)> declared = [];
        var inline = draft.Old["managed.roles"].Items.Select(role => (Role: role, ObjectName: ""));
        foreach (var (role, objectName) in inline.Concat(draft.PartsOf("DatabaseRole").Select(part => (part.Spec, part.Name))))
        {
            if (Declare(draft, role, objectName) is { } entry)
            {
                draft.Spec.Append("roles", entry);
                declared.Add((role, entry));
            }
        }

        declared.ForEach(pair => MapMemberships(draft, pair.Role, pair.Entry));
    }

    /// <param name="objectName">The name of the DatabaseRole, after which CloudNativePG names a generated Secret.</param>
    private static JsonObject? Declare(ClusterDraft draft, Field role, string objectName)
    {
        string name = role.TakeName();
        bool logsIn = role["login"].TakeFlag() ?? false;
        string? mode = role["password.mode"].TakeLiteral();
        bool hasNoPassword = role["disablePassword"].TakeFlag() == true || mode == "setNull";
        string? secret = role["passwordSecret.name"].Take() ?? role["password.secret"].Take();
        if (mode == "generate")
        {
            secret = draft.Borrow(secret ?? $"{objectName}-password");
        }

        if (role["ensure"].TakeLiteral() == "absent")
        {
            role.Omit(Absent);
            return name == draft.Owner ? new JsonObject { ["name"] = name, ["login"] = false } : null;
        }

        if (name == "postgres" || name.StartsWith("pg_", StringComparison.Ordinal) || draft.Spec.Lists("roles", name))
        {
            role.Omit(Reason.Needless("These roles are PostgreSQL's own, or an earlier entry declares them."));
            return null;
        }

        if (logsIn && secret is null && !hasNoPassword && name != draft.Owner)
        {
            role.Omit(Reason.Unsupported(
                "These roles have no Secret, and would get new passwords if they were declared. The import copies them with their "
                + "passwords and rights. To declare one, add it to spec.roles with a passwordSecret."));
            return null;
        }

        var entry = Attributes(role, name, logsIn);
        if (name == draft.Owner)
        {
            MapOwner(draft, role, secret, logsIn && hasNoPassword);
            return entry;
        }

        entry.Put("comment", role["comment"].Take());
        entry.Put(hasNoPassword ? "disablePassword" : "passwordSecret.name", hasNoPassword ? JsonValue.Create(true) : (JsonNode?)secret);
        return entry;
    }

    private static JsonObject Attributes(Field role, string name, bool logsIn)
    {
        // login is false by default in CloudNativePG, and true in Redoubt. The other defaults are PostgreSQL's in both.
        var entry = new JsonObject { ["name"] = name, ["login"] = logsIn };
        foreach (string privilege in Privileges.Where(privilege => role[privilege].TakeFlag() == true))
        {
            entry[privilege] = true;
        }

        if (role["inherit"].TakeFlag() == false)
        {
            entry["inherit"] = false;
        }

        if (role["connectionLimit"].TakeNumber() is >= 0 and var limit)
        {
            entry["connectionLimit"] = limit;
        }

        entry.Put("validUntil", role["validUntil"].Take());
        if (role["databaseRoleReclaimPolicy"].Take() is not (null or "retain"))
        {
            role["databaseRoleReclaimPolicy"].Omit(Retained);
        }

        role["password"].OmitRest(Reason.Unsupported(
            "Redoubt follows a Secret, and does not rotate it. The import copies the password's expiry. Rotate it with a tool such as "
            + "External Secrets, and write validUntil."));
        role["clientCertificate"].Omit(Reason.Unsupported(
            "Redoubt issues no client certificates. Issue them with cert-manager, and name their CA in spec.tls.clientCASecretName."));
        return entry;
    }

    /// <summary>The password of the application's role is in <c>spec.database</c>, and its comment is Redoubt's.</summary>
    private static void MapOwner(ClusterDraft draft, Field role, string? secret, bool logsInWithoutPassword)
    {
        draft.Spec.Put("database.passwordSecret.name", secret);
        role["comment"].Omit(Reason.Unsupported("The application's role has a comment of Redoubt's. Keep yours in the manifest."));
        if (logsInWithoutPassword)
        {
            role.Refuse(
                "disables the password of the application's role, which always has one in Redoubt; "
                + "give it only the method cert in spec.postgresql.pg_hba, and remove that setting");
        }
    }

    /// <summary>A grant of a role that does not exist yet would fail, and be retried while the import copies the roles.</summary>
    private static void MapMemberships(ClusterDraft draft, Field role, JsonObject entry)
    {
        foreach (var group in role["inRoles"].Items)
        {
            if (group.Take() is { } name && draft.HasRole(name))
            {
                entry.Append("memberOf", name);
            }
            else
            {
                group.Omit(Reason.Needless("The import copies these memberships, with the undeclared roles that they name."));
            }
        }
    }
}
