using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>The application's database and role, and the options of initdb.</summary>
internal static class ApplicationMapping
{
    /// <summary>The name of the database and of its owner, in both operators.</summary>
    public const string DefaultName = "app";

    public static readonly Reason Copied = Reason.Needless("The import creates each database with the encoding and locale that it has.");

    private static readonly string[] Methods = ["recovery", "pg_basebackup", "initdb"];

    public static void Apply(ClusterDraft draft)
    {
        var bootstrap = draft.Old["bootstrap"];
        var initDb = bootstrap["initdb"];
        var method = Methods.Select(name => bootstrap[name]).FirstOrDefault(field => field.Exists, initDb);

        // CloudNativePG creates no application's database beside those of a monolith.
        if (method["database"].Text is not (null or "") || initDb["import.type"].Text != "monolith")
        {
            MapApplication(draft, method);
        }

        if (method == initDb || !method.Exists)
        {
            MapLocale(draft, initDb);
        }

        OmitFirstSql(initDb);
        var publicConnect = initDb["allowPublicConnectToPostgres"];
        if (publicConnect.TakeFlag() == false)
        {
            publicConnect.Refuse(
                "has no equivalent; remove it, and run REVOKE CONNECT ON DATABASE postgres FROM PUBLIC in the new cluster");
        }
    }

    private static void MapApplication(ClusterDraft draft, Field method)
    {
        var reserved = Reason.Unsupported($"The application's database and role cannot be PostgreSQL's own. Redoubt adds {DefaultName}.");
        string database = method["database"].Take() ?? DefaultName;
        string owner = method["owner"].Take() ?? database;
        if (database is "postgres" or "template0" or "template1")
        {
            method["database"].Omit(reserved);
        }
        else
        {
            draft.Spec.Put("database.name", database);
        }

        if (owner == "postgres")
        {
            method["owner"].Omit(reserved);
            method["secret"].Omit(reserved);
            return;
        }

        draft.Spec.Put("database.owner", owner);
        draft.Spec.Put("database.passwordSecret.name", method["secret.name"].Take() ?? draft.Borrow($"{draft.Cluster.Name}-app"));
    }

    /// <summary>These decide only about databases that are created later. CloudNativePG's default is C, and Redoubt's C.UTF-8.</summary>
    private static void MapLocale(ClusterDraft draft, Field initDb)
    {
        string collate = initDb["localeCollate"].Take() ?? "C";
        draft.Spec.Put("bootstrap.initdb.encoding", initDb["encoding"].Take()?.Replace("-", "", StringComparison.Ordinal));
        draft.Spec.Put("bootstrap.initdb.locale", collate);
        if (initDb["localeCType"].Take() is { } characters && characters != collate)
        {
            initDb["localeCType"].Omit(Reason.Unsupported(
                "A cluster has one default locale. Imported databases keep both; for a new one write localeCType in spec.databases."));
        }

        string? provider = initDb["localeProvider"].TakeLiteral();
        if (provider is "icu" or "builtin" && (initDb[$"{provider}Locale"].Take() ?? initDb["locale"].Take()) is { } providerLocale)
        {
            draft.Spec.Put("bootstrap.initdb.localeProvider", provider);
            draft.Spec.Put("bootstrap.initdb.providerLocale", providerLocale);
        }
        else if (provider != "libc")
        {
            initDb["localeProvider"].Omit(Copied);
        }

        initDb["locale"].OmitRest(Copied);
        initDb["icuRules"].Omit(Copied);
        initDb["options"].Omit(Reason.Unsupported("Redoubt passes no options to initdb. Imported databases keep their locales."));
        initDb["dataChecksums"].Omit(Reason.Needless("Storage and the cache have checksums of their own."));
        initDb["walSegmentSize"].Omit(StorageMapping.NoWalVolume);
    }

    /// <summary>It must not run again: the import needs an empty cluster.</summary>
    private static void OmitFirstSql(Field initDb)
    {
        foreach (string form in (string[])["SQL", "SQLRefs"])
        {
            initDb[$"postInitApplication{form}"].Omit(Reason.Needless("This SQL has run, and the import copies what it has made."));
            initDb[$"postInit{form}"].Omit(Reason.Needless(
                "This SQL has run, and the import copies what it has made. It leaves postgres out if that has only extensions."));
            initDb[$"postInitTemplate{form}"].Omit(Reason.Unsupported("The import leaves template1 out. Run this SQL after the cutover."));
        }
    }
}
