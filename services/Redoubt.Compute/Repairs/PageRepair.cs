using Redoubt.Compute.Cache;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Postgres;
using Redoubt.Processes;
using Redoubt.Wal;
using static System.FormattableString;

namespace Redoubt.Compute.Repairs;

/// <summary>
/// Repairs, once and before the first client, what a volume has stored from WAL that pgshim did not complete: that of release 0.4.0 and
/// earlier, and of a physical import's source. One start repairs in single-user mode, and the next records that the volume is complete.
/// </summary>
/// <remarks>One instance lasts for all starts. After a crash between the two, the search is repeated.</remarks>
internal sealed partial class PageRepair(ComputeOptions options, OsAccount account, ILogger logger)
{
    /// <summary>A <see cref="KeptFile"/> that holds its format's number. Among the statistics, whose folder storage keeps.</summary>
    private const string Path = KeptFile.Statistics + ".complete";

    /// <summary>Clients wait for a rebuild. The index of a larger table becomes invalid, so that no query uses it.</summary>
    private const long MostTableBytes = 1L << 30;

    private IReadOnlyList<SuspectFile> _found = [];
    private bool _hasRepaired;

    /// <summary>Whether the current start has to call <see cref="RunAsync"/>.</summary>
    public bool IsDue => _found.Count > 0;

    private static ReadOnlySpan<byte> Contents => "1\n"u8;

    /// <summary>Records that a new cluster has nothing to repair.</summary>
    public static void AddTo(Importer importer) => importer.AddFile(Path, Contents);

    /// <summary>Whether <see cref="SearchAsync"/> needs all relations.</summary>
    public bool MustSearch(BootstrapData data) => IsOpen(data) && !_hasRepaired;

    /// <summary>Searches, at each start, for files that need a repair.</summary>
    public async Task SearchAsync(BootstrapData data, PageFetcher fetcher, CancellationToken stop) =>
        _found = MustSearch(data) ? await SuspectFile.FindAsync(data, fetcher, stop).ConfigureAwait(false) : [];

    /// <summary>The record that marks the volume as complete, once nothing is left to repair; null if none is due.</summary>
    public MadeRecord? Advance(BootstrapData data, ControlState control) =>
        IsOpen(data) && !IsDue ? KeptFile.Here(control, Path, Contents) : null;

    /// <summary>Runs the repairs in single-user mode. No server may be running.</summary>
    /// <returns>False when PostgreSQL has refused a repair. The next start tries again.</returns>
    public async Task<bool> RunAsync(ServerFiles files, CatalogNames names, CancellationToken stop)
    {
        var singleUser = new SingleUser(new ServerProgram(options, account));
        bool isDone = true;
        foreach (var database in _found.GroupBy(file => file.Rel.DbOid))
        {
            try
            {
                var known = await Task.Run(() => names.NamesOf(database.Key), stop).ConfigureAwait(false);
                await singleUser.RunAsync(options.PgData, known, Commands(database), files.Environment, stop).ConfigureAwait(false);
                int sequences = database.Count(file => file.Sequence is not null);
                Repaired(logger, database.Key, sequences, database.Count() - sequences);
            }
            catch (PostgresException e)
            {
                NotRepaired(logger, database.Key, e.Message);
                isDone = false;
            }
        }

        return _hasRepaired = isDone;
    }

    /// <param name="index">An expression of type <c>regclass</c>.</param>
    /// <param name="mostTableBytes">The index is rebuilt if its table has at most this size, and is otherwise marked invalid.</param>
    internal static string IndexCommand(string index, long mostTableBytes) => Invariant($"""
        DO $$BEGIN IF (SELECT pg_relation_size(indrelid) <= {mostTableBytes} FROM pg_index WHERE indexrelid = {index}) THEN
          EXECUTE 'REINDEX INDEX ' || {index};
        ELSE UPDATE pg_index SET indisvalid = false WHERE indexrelid = {index}; END IF; END$$
        """);

    private static string Commands(IGrouping<uint, SuspectFile> database)
    {
        // A former name may be that of a copy now, whose files have the same numbers. On this message, the next name is tried.
        string check = Invariant($"""
            DO $$BEGIN IF (SELECT oid FROM pg_database WHERE datname = current_database()) <> {database.Key} THEN
              RAISE 'database {database.Key} does not exist under this name'; END IF; END$$
            """);

        // The lock timeout is short because only a prepared transaction can hold a lock here, and it would never release it.
        return string.Concat(database.Select(Command).Prepend(check).Prepend("SET lock_timeout = '100ms'").Select(Sql.Command));
    }

    private static string Command(SuspectFile file)
    {
        string relation = Invariant($"pg_filenode_relation({file.Rel.SpcOid}, {file.Rel.RelNumber})");
        return file.Sequence is var (last, unlogged)
            ? Invariant($"""
                SELECT setval(seqrelid, greatest(seqmin, least(seqmax, {last} + {unlogged}::numeric * seqincrement))::int8)
                FROM pg_sequence WHERE seqrelid = {relation}
                """)
            : IndexCommand(relation, MostTableBytes);
    }

    [LoggerMessage(5055, LogLevel.Information,
        "Database {Oid} is repaired: {Sequences} sequences are advanced, and of {Indexes} copied BRIN indexes those on tables "
        + "up to 1 GiB are rebuilt; the others are invalid until REINDEX INDEX CONCURRENTLY")]
    private static partial void Repaired(ILogger logger, uint oid, int sequences, int indexes);

    [LoggerMessage(5056, LogLevel.Warning,
        "The sequences and copied BRIN indexes of database {Oid} are not repaired, and the next start tries again: {Reason}")]
    private static partial void NotRepaired(ILogger logger, uint oid, string reason);

    private bool IsOpen(BootstrapData data) => !options.Inspects && !data.Files.Exists(file => file.Path == Path);
}
