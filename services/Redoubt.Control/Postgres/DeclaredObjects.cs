using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Control.Resources;

namespace Redoubt.Control.Postgres;

/// <summary>The roles and databases that a manifest declares: <c>declared.json</c>, which the agent reads.</summary>
public sealed record DeclaredObjects(IReadOnlyList<DeclaredObjects.Role>? Roles, IReadOnlyList<DeclaredObjects.Database>? Databases)
{
    /// <summary>The roles with <c>ensure: absent</c>. They are not among <see cref="Roles"/>.</summary>
    public IReadOnlyList<string>? AbsentRoles { get; init; }

    /// <summary>The databases with <c>ensure: absent</c>. They are not among <see cref="Databases"/>.</summary>
    public IReadOnlyList<string>? AbsentDatabases { get; init; }

    /// <summary>What the spec declares; null when it is nothing. The application's database is listed only for its contents.</summary>
    public static DeclaredObjects? Of(DatabaseClusterSpec spec)
    {
        var roles = (spec.Roles ?? []).ToLookup(role => role.Ensure == Presence.Absent);
        var listed = (spec.Databases ?? []).ToLookup(database => database.Ensure == Presence.Absent);
        Database[] ofInitDb =
        [
            new("postgres", null, null) { PostInitSql = spec.Bootstrap.InitDb.PostInitSql?.ToList() },
            new(spec.Database.Name, null, spec.Database.Extensions?.ToList())
            {
                Schemas = spec.Database.Schemas?.ToList(),
                PostInitSql = spec.Database.PostInitSql?.ToList(),
            },
        ];
        var databases = ofInitDb.Where(HasContents).Concat(listed[false].Select(DatabaseOf))
            .GroupBy(database => database.Name, (_, entries) => entries.Aggregate(Merge));
        var declared = new DeclaredObjects([.. roles[false].Select(RoleOf)], [.. databases])
        {
            AbsentRoles = roles.Contains(true) ? [.. roles[true].Select(role => role.Name)] : null,
            AbsentDatabases = listed.Contains(true) ? [.. listed[true].Select(database => database.Name)] : null,
        };
        return declared.IsEmpty() ? null : declared;
    }

    /// <summary>The message about declared objects that SQL has changed since, which a compute reports as <c>changedBySql</c>.</summary>
    public static string DescribeChanges(IEnumerable<string> changes) =>
        $"SQL has changed what the manifest or a Secret sets, and that stays until they change: {string.Join("; ", changes)}";

    /// <summary>The inverse of <see cref="ToJson"/>.</summary>
    public static DeclaredObjects Parse(string json)
    {
        var declared = JsonSerializer.Deserialize(json, DeclaredJson.Default.DeclaredObjects) ?? throw new JsonException("It is null.");
        string?[] texts =
        [
            .. (declared.Roles ?? []).SelectMany(r => (r?.MemberOf ?? []).Append(r?.Name)),
            .. (declared.Databases ?? []).SelectMany(d => (d?.Schemas ?? []).Select(s => s?.Name).Append(d?.Name)),
            .. (declared.Databases ?? []).SelectMany(d => d?.PostInitSql ?? []),
            .. declared.AbsentRoles ?? [],
            .. declared.AbsentDatabases ?? [],
        ];
        return texts.Contains(null) ? throw new JsonException("A name or a statement is missing.") : declared;
    }

    public bool IsEmpty() => this is { Roles: null or [], Databases: null or [], AbsentRoles: null or [], AbsentDatabases: null or [] };

    /// <summary>The JSON document. Its bytes are part of the hash of the operator's ConfigMap.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, DeclaredJson.Default.DeclaredObjects);

    private static bool HasContents(Database database) =>
        database is not { Extensions: null or [], Schemas: null or [], PostInitSql: null or [] };

    /// <summary><c>spec.databases</c> may also list the application's database and <c>postgres</c>. The agent gets one entry.</summary>
    private static Database Merge(Database first, Database later) => later with
    {
        Owner = later.Owner ?? first.Owner,
        Extensions = Join(first.Extensions, later.Extensions),
        Schemas = Join(first.Schemas, later.Schemas),
        PostInitSql = Join(first.PostInitSql, later.PostInitSql),
    };

    private static IReadOnlyList<T>? Join<T>(IReadOnlyList<T>? first, IReadOnlyList<T>? later) =>
        first is null ? later : [.. first, .. later ?? []];

    private static Role RoleOf(RoleSpec role) => new(role.Name, role.Login, role.MemberOf?.ToList())
    {
        Superuser = role.Superuser,
        CreateDb = role.CreateDb,
        CreateRole = role.CreateRole,
        Inherit = role.Inherit,
        Replication = role.Replication,
        BypassRls = role.BypassRls,
        ConnectionLimit = role.ConnectionLimit,
        ValidUntil = role.ValidUntil,
        Comment = role.Comment,
        DisablePassword = role.DisablePassword,
    };

    private static Database DatabaseOf(FurtherDatabaseSpec database) => new(database.Name, database.Owner, database.Extensions?.ToList())
    {
        Schemas = database.Schemas?.ToList(),
        PostInitSql = database.PostInitSql?.ToList(),
        Template = database.Template,
        Encoding = database.Encoding,
        Locale = database.Locale,
        LocaleProvider = database.LocaleProvider,
        LocaleCollate = database.LocaleCollate,
        LocaleCType = database.LocaleCType,
        IcuLocale = database.IcuLocale,
        IcuRules = database.IcuRules,
        BuiltinLocale = database.BuiltinLocale,
        IsTemplate = database.IsTemplate,
        AllowConnections = database.AllowConnections,
        ConnectionLimit = database.ConnectionLimit,
    };

    /// <summary>A <see cref="RoleSpec"/> without its Secrets. A null attribute is not declared.</summary>
    /// <param name="Login">Whether the role may log in.</param>
    /// <param name="MemberOf">The roles that this role is a member of.</param>
    public sealed record Role(string Name, bool Login, IReadOnlyList<string>? MemberOf)
    {
        public bool? Superuser { get; init; }
        public bool? CreateDb { get; init; }
        public bool? CreateRole { get; init; }
        public bool? Inherit { get; init; }
        public bool? Replication { get; init; }
        public bool? BypassRls { get; init; }
        public int? ConnectionLimit { get; init; }
        public string? ValidUntil { get; init; }
        public string? Comment { get; init; }
        public bool? DisablePassword { get; init; }
    }

    /// <summary>All that the spec says of one database; see <see cref="FurtherDatabaseSpec"/>. A null option is not declared.</summary>
    /// <param name="Owner">The role that owns the database; null: the owner is not declared.</param>
    public sealed record Database(string Name, string? Owner, IReadOnlyList<DatabaseExtensionSpec>? Extensions)
    {
        public IReadOnlyList<DatabaseSchemaSpec>? Schemas { get; init; }
        public IReadOnlyList<string>? PostInitSql { get; init; }
        public string? Template { get; init; }
        public string? Encoding { get; init; }
        public string? Locale { get; init; }
        public string? LocaleProvider { get; init; }
        public string? LocaleCollate { get; init; }
        public string? LocaleCType { get; init; }
        public string? IcuLocale { get; init; }
        public string? IcuRules { get; init; }
        public string? BuiltinLocale { get; init; }
        public bool? IsTemplate { get; init; }
        public bool? AllowConnections { get; init; }
        public int? ConnectionLimit { get; init; }
    }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(DeclaredObjects))]
internal sealed partial class DeclaredJson : JsonSerializerContext;
