using System.Text.Json.Nodes;
using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>
/// Databases. The agent creates a declared database empty, and the import replaces it. A declaration that failed would be retried in the
/// middle of the copy, so only what can succeed on the empty cluster is declared.
/// </summary>
internal static class DatabaseMapping
{
    private static readonly string[] CreationOptions =
    [
        "template", "encoding", "locale", "localeProvider", "localeCollate", "localeCType", "icuLocale", "builtinLocale",
        "icuRules", "collationVersion",
    ];

    private static readonly Reason NotDeclared =
        Reason.Unsupported("The import copies these as they are, and Redoubt does not keep them as declared. Change them by SQL.");

    private static readonly Reason UndeclaredOwner = Reason.Needless("The import copies these owners, which are not declared roles.");

    public static void Apply(ClusterDraft draft)
    {
        foreach (var database in draft.PartsOf("Database").Select(part => part.Spec))
        {
            string name = database.TakeName();
            if (database["ensure"].TakeLiteral() == "absent")
            {
                database.Omit(RoleMapping.Absent);
            }
            else if (database["isTemplate"].TakeFlag() == true || database["allowConnections"].TakeFlag() == false)
            {
                database.Omit(Reason.Unsupported(
                    "The import leaves out templates and databases that take no connections. Move them by dump and restore."));
            }
            else if (draft.Spec.Lists("databases", name))
            {
                database.Omit(Reason.Needless("An earlier object declares these databases."));
            }
            else
            {
                draft.Spec.Append("databases", Declare(draft, database, name));
            }
        }
    }

    private static JsonObject Declare(ClusterDraft draft, Field database, string name)
    {
        var entry = new JsonObject { ["name"] = name };
        MapOwner(draft, database, entry);
        if (database["connectionLimit"].TakeNumber() is >= 0 and var limit)
        {
            entry["connectionLimit"] = limit;
        }

        foreach (var schema in Present(database["schemas"]))
        {
            var declared = new JsonObject { ["name"] = schema.TakeName() };
            MapOwner(draft, schema, declared);
            schema["permissions"].Omit(NotDeclared);
            entry.Append("schemas", declared);
        }

        foreach (var extension in Present(database["extensions"]))
        {
            entry.Append("extensions", extension.Text is null ? Extension(extension, entry) : extension.Take());
        }

        if (database["databaseReclaimPolicy"].Take() is not (null or "retain"))
        {
            database["databaseReclaimPolicy"].Omit(RoleMapping.Retained);
        }

        Array.ForEach(CreationOptions, option => database[option].Omit(ApplicationMapping.Copied));
        Array.ForEach(["permissions", "settings", "fdws", "servers"], field => database[field].Omit(NotDeclared));
        database["tablespace"].Omit(StorageMapping.NoTablespaces);
        return entry;
    }

    /// <summary>The items that are not <c>ensure: absent</c>. It omits the others.</summary>
    private static List<Field> Present(Field list)
    {
        List<Field> absent = [.. list.Items.Where(item => item.Text is null && item["ensure"].TakeLiteral() == "absent")];
        absent.ForEach(item => item.Omit(RoleMapping.Absent));
        return [.. list.Items.Except(absent)];
    }

    private static void MapOwner(ClusterDraft draft, Field owned, JsonObject entry)
    {
        if (owned["owner"].Take() is { } owner && draft.HasRole(owner))
        {
            entry["owner"] = owner;
        }
        else
        {
            owned["owner"].Omit(UndeclaredOwner);
        }
    }

    private static JsonNode? Extension(Field extension, JsonObject database)
    {
        string name = extension.TakeName();
        extension["version"].Omit(Reason.Unsupported("The import installs the image's default version. Write version after the cutover."));
        if (extension["schema"].Take() is not { } schema)
        {
            return name;
        }

        if (schema is "public" or "pg_catalog" || database.Lists("schemas", schema))
        {
            return new JsonObject { ["name"] = name, ["schema"] = schema };
        }

        extension.Omit(Reason.Needless("The import copies these extensions, with the undeclared schemas that they are in."));
        return null;
    }
}
