using System.Globalization;
using Npgsql;
using Redoubt.Compute.Collations;
using Redoubt.Control.Upgrades;
using Redoubt.Control.Values;
using Redoubt.Migration.Catalogs;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;
using Redoubt.Wal;

namespace Redoubt.Compute.Upgrades;

/// <summary>Reads the upgraded catalogs for what pg_upgrade leaves to the user, such as indexes to rebuild.</summary>
internal sealed class CatalogReview(ScratchFolder scratch, SharedCatalogs shared, PgVersion from)
{
    private const int DatabasesAtOnce = 4;

    /// <summary>pg_upgrade carries over the collation versions of all but initdb's collations.</summary>
    private const string UsedSystemCollations = """
        SELECT collname::text FROM pg_collation WHERE oid < 16384 AND collprovider IN ('c', 'i') AND collversion IS NOT NULL AND oid IN (
            SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_collation'::regclass
            UNION SELECT attcollation FROM pg_attribute WHERE attrelid >= 16384
            UNION SELECT (regexp_matches(concat(indexprs, indpred), ':inputcollid (\d+)', 'g'))[1]::oid FROM pg_index)
        """;

    private const string OldVersions =
        "SELECT collname, collversion, collencoding, '' FROM pg_collation WHERE oid < 16384 AND collversion IS NOT NULL";

    private const string SortedByChanged = $"""
        SELECT c.oid::text, name FROM ({CollationCheck.DependentIndexes}) i (name) JOIN pg_class c ON c.oid = name::regclass
         WHERE c.oid >= 16384 AND relpersistence = 'p'
        UNION ALL SELECT '', format('the partition key of %s', partrelid::regclass) FROM pg_partitioned_table
         WHERE partstrat = 'r' AND partcollation::oid[] && string_to_array($1, ' ')::oid[]
        """;

    private const string Unlogged =
        "SELECT oid::regclass::text FROM pg_class WHERE relpersistence = 'u' AND relkind IN ('r', 'S') ORDER BY 1";

    private readonly ScratchServer _server = new(scratch, shared.Superuser);
    private readonly Lock _gate = new();
    private readonly List<string> _indexes = [], _stored = [], _unlogged = [], _otherwise = [];
    private List<string> _lostOrigins = [];
    private bool _hasOtherUnicode;
    private Task _oldServer = Task.CompletedTask;

    /// <summary>The new cluster's databases but template0, by OID.</summary>
    public Dictionary<uint, string> Databases { get; private set; } = [];

    public Dictionary<string, uint[]> Rebuild { get; } = [];

    public List<uint> Unanalyzed { get; } = [];

    public Task RunAsync(CancellationToken cancellation) => _server.RunAsync(
        async () =>
        {
            await using (var connection = await _server.OpenAsync("template1", cancellation))
            {
                const string All = "SELECT oid::text, datname::text FROM pg_database WHERE datname <> 'template0'";
                Databases = (await connection.TableAsync(All, cancellation))
                    .ToDictionary(row => Oid(row[0]), row => row[1]);
                _lostOrigins = [.. shared.Origins.Except(await connection.TextsAsync(SharedCatalogs.ForeignOrigins, cancellation))];
                _hasOtherUnicode = (await connection.TextsAsync("SELECT unicode_version()", cancellation))[0] != shared.UnicodeVersion;
                await RequireLibrariesAsync(connection, cancellation);
            }

            var parallel = new ParallelOptions { MaxDegreeOfParallelism = DatabasesAtOnce, CancellationToken = cancellation };
            await Parallel.ForEachAsync(Databases.Keys.Where(shared.Databases.ContainsKey), parallel, ReviewAsync);
            if (UpgradeFinding.Of("", "These would compare values with another operator", _otherwise) is { } finding)
            {
                throw new UpgradeFailedException($"{finding.Message} {Comparisons.Fix}, or drop each for the upgrade.");
            }
        },
        cancellation);

    /// <summary>The findings that the user should know of.</summary>
    /// <param name="slots">The replication slots that the volume had.</param>
    /// <param name="extensions">The extensions that have a newer version.</param>
    public IEnumerable<UpgradeFinding> Findings(IEnumerable<string> slots, IEnumerable<string> extensions)
    {
        (string Kind, string Sentence, IEnumerable<string> Names)[] all =
        [
            (UpgradeFindingKinds.Slots, "These replication origins belong to no subscription, and are dropped",
                _lostOrigins.Select(UserText.Quote)),
            (UpgradeFindingKinds.StoredText,
                "The new version may fold or stem some words differently, and does not recompute or recheck these", _stored),
            (UpgradeFindingKinds.Reindex,
                "These indexes are rebuilt, because the new version folds, stems or sorts text differently", _indexes),
            (UpgradeFindingKinds.Unlogged, "These unlogged tables and sequences are reset, as after a crash", _unlogged),
            (UpgradeFindingKinds.Notice, "template0 is replaced by the new version's, without these", shared.InTemplate),
            (UpgradeFindingKinds.Notice, "These extensions keep their versions until you run ALTER EXTENSION … UPDATE", extensions),
        ];
        return all.Select(one => UpgradeFinding.Of(one.Kind, one.Sentence, one.Names))
            .Prepend(UpgradeFinding.OfSlots(slots)).OfType<UpgradeFinding>();
    }

    private static uint Oid(string text) => uint.Parse(text, CultureInfo.InvariantCulture);

    private static async Task RequireLibrariesAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        foreach (var (library, user) in await LoginLibraries.ListAsync(connection, cancellation))
        {
            try
            {
                await connection.TextsAsync($"LOAD {Quote.Escaped(library)}", cancellation);
            }
            catch (Npgsql.PostgresException e)
            {
                throw new UpgradeFailedException(
                    $"A setting of {user} preloads {library}, so the logins would fail ({e.MessageText}); install it, or reset that.", e);
            }
        }
    }

    private async ValueTask ReviewAsync(uint oid, CancellationToken cancellation)
    {
        await using var connection = await _server.OpenAsync(Databases[oid], cancellation);
        var otherwise = await ComparisonRepair.RunAsync(connection, sql => AskOldAsync(Databases[oid], sql, cancellation), cancellation);
        var affected =
            await TextChanges.FindAsync(connection, (int)from, connection.PostgreSqlVersion.Major, _hasOtherUnicode, cancellation);
        await CarryVersionsOverAsync(connection, Databases[oid], cancellation);
        affected.AddRange(await RefreshCollationsAsync(connection, cancellation));
        var unlogged = await connection.TextsAsync(Unlogged, cancellation);
        var unanalyzed = await MissingStatistics.FindAsync(connection, uint.MaxValue, cancellation);

        string name = shared.Databases[oid], place = $" in database {UserText.Quote(name)}";
        var indexes = affected.FindAll(one => one.Index.Length > 0);
        lock (_gate)
        {
            _indexes.AddRange(indexes.Select(one => one.Name + place));
            _stored.AddRange(affected.Except(indexes).Select(one => one.Name + place));
            _otherwise.AddRange(otherwise.Select(one => one + place));
            _unlogged.AddRange(unlogged.Select(table => table + place));
            if (indexes.Count > 0)
            {
                Rebuild[name] = [.. indexes.Select(one => Oid(one.Index)).Distinct()];
            }

            if (unanalyzed.Count > 0)
            {
                Unanalyzed.Add(oid);
            }
        }
    }

    /// <summary>Records the old cluster's versions, so that a newer library shows as a mismatch.</summary>
    private async Task CarryVersionsOverAsync(NpgsqlConnection connection, string database, CancellationToken cancellation)
    {
        var used = await connection.TextsAsync(UsedSystemCollations, cancellation);
        if (used.Count == 0)
        {
            return;
        }

        foreach (string[] row in (await AskOldAsync(database, OldVersions, cancellation)).Where(row => used.Contains(row[0])))
        {
            string version = Quote.Escaped(row[1]);
            string update = $"UPDATE pg_collation SET collversion = {version} WHERE oid < 16384 AND collname = {Quote.Escaped(row[0])} "
                + $"AND collencoding = {row[2]} AND collversion <> {version}";
            await connection.TextsAsync(update, cancellation);
        }
    }

    /// <summary>Queries the old cluster. Queries run one at a time, because it is in single-user mode.</summary>
    private Task<List<string[]>> AskOldAsync(string database, string query, CancellationToken cancellation)
    {
        lock (_gate)
        {
            var asking = AskAfterAsync(_oldServer);
            _oldServer = asking;
            return asking;
        }

        async Task<List<string[]>> AskAfterAsync(Task earlier)
        {
            await earlier;

            // pg_upgrade has renamed it because of the linked files, which no server here can open.
            string control = Path.Combine(scratch.Old, "global", "pg_control");
            if (!File.Exists(control))
            {
                File.Move(control + ".old", control);
            }

            return await scratch.AskOldAsync(database, query, [], cancellation);
        }
    }

    /// <summary>Refreshes changed versions before the indexes are rebuilt: the volume admits nobody in between.</summary>
    private static async Task<IEnumerable<(string Index, string Name)>> RefreshCollationsAsync(
        NpgsqlConnection connection, CancellationToken cancellation)
    {
        var changed = await connection.TableAsync(CollationCheck.ChangedCollations, cancellation);
        if (changed.Count == 0)
        {
            return [];
        }

        var sorted =
            await connection.TableAsync(SortedByChanged, cancellation, string.Join(' ', changed.Select(row => row[0])));
        foreach (string[] row in changed)
        {
            string refresh =
                row[0] == "100" ? $"ALTER DATABASE {row[1]} REFRESH COLLATION VERSION" : $"ALTER COLLATION {row[1]} REFRESH VERSION";
            await connection.TextsAsync(refresh, cancellation);
        }

        return sorted.Select(row => (row[0], row[1]));
    }
}
