using System.Globalization;
using Redoubt.Compute.Copies;
using Redoubt.Postgres;

namespace Redoubt.Compute.Upgrades;

/// <summary>
/// The old cluster's shared catalogs. pg_upgrade needs a bootstrap superuser that can log in and whose name initdb takes, databases that
/// allow connections, and initdb's names for initdb's databases. The scratch copy is changed to fit, and the new one is changed back.
/// </summary>
internal sealed class SharedCatalogs(ScratchFolder scratch, ILookup<string, string[]> rows)
{
    /// <summary>The origins that no subscription owns.</summary>
    public const string ForeignOrigins = "SELECT roname FROM pg_replication_origin "
        + "WHERE NOT EXISTS (SELECT FROM pg_subscription s WHERE roname ~ ('^pg_' || s.oid || '(_|$)'))";

    private const string Template = "template0";

    /// <summary>initdb fails on a superuser's name with a quote, a dollar sign or a backslash.</summary>
    private const string ScratchName = "CASE WHEN rolname ~ '^[A-Za-z0-9_.@-]+$' THEN rolname::text ELSE 'redoubt_upgrade' END";

    /// <summary>pg_dumpall leaves out the row of a branch's script, and the comments that record an import (decision 0191).</summary>
    private const string Survey = $"""
        SELECT 'superuser', rolname::text, rolcanlogin::text, {ScratchName} FROM pg_authid WHERE oid = 10
        UNION ALL SELECT 'database', datname::text, datallowconn::text, oid::text FROM pg_database
        UNION ALL SELECT 'ordinary', '', '', oid::text FROM pg_database WHERE NOT datistemplate AND (oid = 1 OR datname = 'template1')
        UNION ALL SELECT 'subscription', subname::text, CASE WHEN NOT subenabled THEN xmin::text END, subdbid::text FROM pg_subscription
        UNION ALL SELECT 'origin', roname, '', '' FROM ({ForeignOrigins}) o
        UNION ALL SELECT 'script', provider, label, '' FROM pg_shseclabel WHERE objoid = 0 AND classoid = 0
        UNION ALL SELECT 'comment', spcname::text, shobj_description(oid, 'pg_tablespace'), '' FROM pg_tablespace
            WHERE oid < 16384 AND shobj_description(oid, 'pg_tablespace') LIKE 'redoubt %'
        UNION ALL SELECT 'template', oid::regclass::text, '', '' FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'p', 'm', 'v', 'S')
        UNION ALL SELECT 'unicode', unicode_version(), '', ''
        """;

    private static readonly string[] Adjustments =
    [
        "UPDATE pg_authid SET rolcanlogin = true WHERE oid = 10 AND NOT rolcanlogin",
        $"UPDATE pg_authid SET rolname = {ScratchName} WHERE oid = 10 AND rolname <> {ScratchName}",
        $"UPDATE pg_database SET datallowconn = true WHERE NOT datallowconn AND datname <> '{Template}'",
        """
        UPDATE pg_database d SET datname = 'redoubt_upgrade_' || d.oid
          FROM (VALUES (1::oid, 'template1'), (5, 'postgres')) usual (id, name)
         WHERE datname = name AND d.oid <> id AND id IN (SELECT oid FROM pg_database)
        """,
        "UPDATE pg_database SET datname = 'postgres' WHERE oid = 5 AND datname <> 'postgres'",
        "UPDATE pg_database SET datname = 'template1' WHERE oid = 1 AND datname <> 'template1'",
        "UPDATE pg_database SET datistemplate = true WHERE datname = 'template1' AND NOT datistemplate",
    ];

    /// <summary>The bootstrap superuser's name in the scratch directories.</summary>
    public string Superuser => rows["superuser"].Single()[3];

    /// <summary>The databases' names before the adjustments, by OID.</summary>
    public IReadOnlyDictionary<uint, string> Databases { get; } = rows["database"].ToDictionary(row => Oid(row[3]), row => row[1]);

    public int Subscriptions => rows["subscription"].Count();

    public IEnumerable<string> Origins => rows["origin"].Select(row => row[1]);

    /// <summary>The user's relations in template0, which pg_upgrade replaces with the new version's.</summary>
    public IReadOnlyList<string> InTemplate => [.. rows["template"].Select(row => row[1])];

    /// <summary>The Unicode version of PostgreSQL's built-in tables.</summary>
    public string UnicodeVersion => rows["unicode"].Single()[1];

    /// <summary>Reads the old cluster's shared catalogs, and adjusts them for pg_upgrade.</summary>
    public static async Task<SharedCatalogs> AdjustAsync(ScratchFolder scratch, CancellationToken cancellation)
    {
        var rows = await scratch.AskOldAsync(Template, Survey, Adjustments, cancellation);
        var catalogs = new SharedCatalogs(scratch, rows.ToLookup(row => row[0]));
        if (!catalogs.Databases.Any(database => database is { Key: 1 } or { Value: "template1" }))
        {
            const string Create = $"CREATE DATABASE template1 TEMPLATE {Template} IS_TEMPLATE true";
            await scratch.ExecuteAsync(scratch.Old, Template, [Create], cancellation);
        }

        return catalogs;
    }

    /// <summary>Undoes the adjustments in the new cluster. Most clusters need no change.</summary>
    /// <param name="present">Its databases but template0, by OID.</param>
    /// <param name="holds">They know the subscriptions that they disabled by <c>xmin</c>, so those rows are written again.</param>
    /// <returns>Whether there were such subscriptions.</returns>
    public async Task<bool> RestoreAsync(IReadOnlyDictionary<uint, string> present, HoldRecord holds, CancellationToken cancellation)
    {
        var commands = new List<string>();
        foreach (var (oid, name) in present.Where(database => !Databases.ContainsKey(database.Key)))
        {
            commands.Add(Update(oid, "datistemplate = false"));
            commands.Add($"DROP DATABASE {Quote.Name(name)}");
        }

        var renamed = Databases.Where(database => present.GetValueOrDefault(database.Key, database.Value) != database.Value).ToList();
        commands.AddRange(renamed.Select(database => Update(database.Key, "datname = 'redoubt_upgrade_' || oid")));
        commands.AddRange(renamed.Select(database => Update(database.Key, $"datname = {Literal(database.Value)}")));
        commands.AddRange(rows["database"].Where(row => row is [_, not Template, "false", _])
            .Select(row => Update(Oid(row[3]), "datallowconn = false")));
        commands.AddRange(rows["superuser"].Where(row => row[2] == "false")
            .Select(_ => "UPDATE pg_authid SET rolcanlogin = false WHERE oid = 10"));
        commands.AddRange(rows["superuser"].Where(row => row[1] != row[3])
            .Select(row => $"UPDATE pg_authid SET rolname = {Literal(row[1])} WHERE oid = 10"));
        commands.AddRange(rows["ordinary"].Select(row => Update(Oid(row[3]), "datistemplate = false")));
        commands.AddRange(rows["script"].Select(row => $"INSERT INTO pg_shseclabel VALUES (0, 0, {Literal(row[1])}, {Literal(row[2])})"));
        commands.AddRange(rows["comment"].Select(row => $"COMMENT ON TABLESPACE {row[1]} IS {Literal(row[2])}"));
        var held = rows["subscription"].Where(row => row[2].Length > 0 && holds.Wrote(Oid(row[2]))).ToList();
        commands.AddRange(held.Select(
            row => $"UPDATE pg_subscription SET subenabled = false WHERE subdbid = {row[3]} AND subname = {Literal(row[1])}"));
        if (commands.Count > 0)
        {
            await scratch.ExecuteAsync(scratch.New, Template, commands, cancellation);
        }

        return held.Count > 0;
    }

    private static uint Oid(string text) => uint.Parse(text, CultureInfo.InvariantCulture);

    private static string Update(uint database, string change) =>
        string.Create(CultureInfo.InvariantCulture, $"UPDATE pg_database SET {change} WHERE oid = {database}");

    /// <summary>Quotes a text with its line breaks escaped, because an empty line would end a command in single-user mode.</summary>
    private static string Literal(string text) => Quote.Escaped(text).Replace("\n", @"\n", StringComparison.Ordinal);
}
