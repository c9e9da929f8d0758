using Redoubt.Wal;

namespace Redoubt.Compute;

/// <summary>Everything the agent says, one line per event.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(1, LogLevel.Information, "Opening volume {Volume} ({Shape}), PostgreSQL {Version}")]
    public static partial void Opening(this ILogger logger, string volume, string shape, int version);

    [LoggerMessage(2, LogLevel.Warning, "Waiting for storage: {Missing}")]
    public static partial void WaitingForStorage(this ILogger logger, string missing);

    [LoggerMessage(3, LogLevel.Debug, "No answer: {Detail}")]
    public static partial void NoAnswer(this ILogger logger, string detail);

    [LoggerMessage(4, LogLevel.Information, "Another writer is opening the volume; trying again with a higher epoch: {Detail}")]
    public static partial void Raced(this ILogger logger, string detail);

    [LoggerMessage(5, LogLevel.Information, "Epoch {Epoch}: the WAL ends at {Vdl}")]
    public static partial void Recovered(this ILogger logger, ulong epoch, Lsn vdl);

    [LoggerMessage(6, LogLevel.Information, "{Segment} group {Group} is at {Scl}, catching up to {Target}")]
    public static partial void CatchingUp(this ILogger logger, string segment, int group, Lsn scl, Lsn target);

    [LoggerMessage(7, LogLevel.Warning, "{Segment} group {Group}: the WAL stream is down: {Detail}")]
    public static partial void SegmentLost(this ILogger logger, string segment, int group, string detail);

    [LoggerMessage(8, LogLevel.Information, "{Segment} group {Group}: the WAL stream is up")]
    public static partial void SegmentConnected(this ILogger logger, string segment, int group);

    [LoggerMessage(84, LogLevel.Warning, "Renewal of the lease stood still in this process: {WaitMs} ms in waiting, {ReadMs} ms in reading acknowledgements, "
        + "{SendMs} ms in sending; garbage collection has paused it for {GcMs} ms since its start")]
    public static partial void RenewalStalled(this ILogger logger, long waitMs, long readMs, long sendMs, long gcMs);

    [LoggerMessage(9, LogLevel.Warning, "{WindowMb} MiB of WAL wait for a write quorum; reading PostgreSQL's WAL is paused")]
    public static partial void LogWindowFull(this ILogger logger, long windowMb);

    [LoggerMessage(10, LogLevel.Warning, "{First} ({Count} pages) not served: {Detail}")]
    public static partial void PagesUnavailable(this ILogger logger, PageKey first, int count, string detail);

    [LoggerMessage(26, LogLevel.Error, "A page request failed")]
    public static partial void PageServerFailed(this ILogger logger, Exception error);

    [LoggerMessage(11, LogLevel.Information, "Killed {Count} process(es) that an earlier run left behind")]
    public static partial void KilledLeftovers(this ILogger logger, int count);

    [LoggerMessage(12, LogLevel.Information, "New volume: importing a fresh cluster made by initdb")]
    public static partial void Importing(this ILogger logger);

    [LoggerMessage(13, LogLevel.Information, "Data directory of {Files} files at {Lsn} written in {Ms} ms")]
    public static partial void Bootstrapped(this ILogger logger, int files, Lsn lsn, long ms);

    [LoggerMessage(60, LogLevel.Information, "Reusing the data directory of a clean shutdown at {Lsn}")]
    public static partial void GoingOn(this ILogger logger, Lsn lsn);

    [LoggerMessage(78, LogLevel.Information, "Rolled back {Transactions} transaction(s) that the previous compute left open, and the {Files} relation(s) that they had created")]
    public static partial void RolledBack(this ILogger logger, int transactions, int files);

    [LoggerMessage(14, LogLevel.Information, "Ready: postgres {Pid} accepts connections on port {Port}, epoch {Epoch}, {Ms} ms after the start ({Stages})")]
    public static partial void Ready(this ILogger logger, int pid, int port, ulong epoch, long ms, string stages);

    [LoggerMessage(15, LogLevel.Warning, "{Detail}")]
    public static partial void Warn(this ILogger logger, string detail);

    [LoggerMessage(16, LogLevel.Warning, "Parameter rejected: {Parameter}")]
    public static partial void ParameterRefused(this ILogger logger, string parameter);

    [LoggerMessage(5060, LogLevel.Warning, "Parameter {Warning}")]
    public static partial void ParameterWarning(this ILogger logger, string warning);

    [LoggerMessage(17, LogLevel.Error, "Fenced: {Detail}; postgres is killed")]
    public static partial void Fenced(this ILogger logger, string detail);

    [LoggerMessage(18, LogLevel.Error, "PostgreSQL's WAL cannot be stored: {Detail}; postgres is killed, nothing from here on was acknowledged")]
    public static partial void LogBroken(this ILogger logger, string detail);

    [LoggerMessage(28, LogLevel.Error, "Isolated: {Detail}; connections are closed until storage answers")]
    public static partial void Isolated(this ILogger logger, string detail);

    [LoggerMessage(19, LogLevel.Error, "{Words}; restarting from storage in {Ms} ms")]
    public static partial void PostgresDied(this ILogger logger, string words, long ms);

    [LoggerMessage(20, LogLevel.Information, "Stopping postgres")]
    public static partial void Stopping(this ILogger logger);

    [LoggerMessage(21, LogLevel.Information, "Stopped; the WAL is durable to {Vdl}")]
    public static partial void Stopped(this ILogger logger, Lsn vdl);

    [LoggerMessage(22, LogLevel.Warning, "postgres did not stop within {Ms} ms; killed")]
    public static partial void StopTimedOut(this ILogger logger, int ms);

    [LoggerMessage(23, LogLevel.Information, "Parameters reloaded; waiting for a restart: {Pending}")]
    public static partial void Reloaded(this ILogger logger, string pending);

    [LoggerMessage(24, LogLevel.Error, "{Detail}")]
    public static partial void Failed(this ILogger logger, string detail);

    [LoggerMessage(27, LogLevel.Warning, "postgres is killed: no write quorum answers, and {Commits} commit(s) wait for one; they were not acknowledged")]
    public static partial void StoppedWithoutQuorum(this ILogger logger, long commits);

    [LoggerMessage(25, LogLevel.Debug, "Cannot get the bootstrap from {Segment}: {Detail}")]
    public static partial void BootstrapRetry(this ILogger logger, string segment, string detail);

    [LoggerMessage(40, LogLevel.Error, "A PostgreSQL process's connection for pages was refused, and its read fails: {Why}")]
    public static partial void PageConnectionRefused(this ILogger logger, string why);

    [LoggerMessage(41, LogLevel.Error, "The agent exits because of an unexpected error; please report it")]
    public static partial void Unexpected(this ILogger logger, Exception error);

    [LoggerMessage(42, LogLevel.Warning, "The TLS files have changed but are unusable; the previous ones stay in use: {Problem}")]
    public static partial void TlsFilesRefused(this ILogger logger, string problem);

    [LoggerMessage(29, LogLevel.Warning, "{Problem}")]
    public static partial void AdministrationFailed(this ILogger logger, string problem);

    [LoggerMessage(31, LogLevel.Warning, "{What}")]
    public static partial void RoomChanged(this ILogger logger, string what);

    [LoggerMessage(70, LogLevel.Warning, "Pages cannot be evicted from the local disk: {Why}")]
    public static partial void EvictionFailed(this ILogger logger, string why);

    [LoggerMessage(83, LogLevel.Warning, "The local disk is full, and nothing else can be evicted: {Bytes} bytes of WAL that replication slots need are removed, and their consumers cannot continue")]
    public static partial void SlotsLogGone(this ILogger logger, long bytes);

    [LoggerMessage(30, LogLevel.Warning, "No superuser can log in ({Refusal}): restoring the bootstrap superuser's login in single-user mode")]
    public static partial void LockedOut(this ILogger logger, string refusal);

    [LoggerMessage(82, LogLevel.Warning, "{Statement} failed: {Problem}")]
    public static partial void StatementFailed(this ILogger logger, string statement, string problem);

    [LoggerMessage(71, LogLevel.Information, "Replica from {Begin}, replaying from {Redo}: {Forks} relation files")]
    public static partial void ReplicaBegins(this ILogger logger, Lsn begin, Lsn redo, int forks);

    [LoggerMessage(72, LogLevel.Information, "postgres {Pid} answers reads on port {Port} after {TotalMs} ms ({Stages})")]
    public static partial void ReplicaReady(this ILogger logger, int pid, int port, long totalMs, string stages);

    [LoggerMessage(73, LogLevel.Warning, "The WAL of group {Group} is now read from a copy other than {Segment}: {Reason}")]
    public static partial void LogMovesOn(this ILogger logger, int group, string segment, string reason);

    [LoggerMessage(255, LogLevel.Information, "The WAL of group {Group} is now read from {Segment}, in this zone")]
    public static partial void LogMovesNearer(this ILogger logger, int group, string segment);

    [LoggerMessage(5711, LogLevel.Information, "Waiting, because too few copies have the WAL at {At}")]
    public static partial void WaitsForCopies(this ILogger logger, Lsn at);

    [LoggerMessage(74, LogLevel.Warning, "The replica restarts: {Reason}")]
    public static partial void ReplicaStartsAnew(this ILogger logger, string reason);

    [LoggerMessage(75, LogLevel.Warning, "PostgreSQL's walreceiver disconnected: {Reason}")]
    public static partial void WalReceiverGone(this ILogger logger, string reason);

    [LoggerMessage(76, LogLevel.Information, "This replica becomes the primary, on port {Port}")]
    public static partial void Promoting(this ILogger logger, int port);

    [LoggerMessage(81, LogLevel.Warning, "The replicas' hot_standby_feedback is not applied: {Problem}")]
    public static partial void NoFeedback(this ILogger logger, string problem);

    [LoggerMessage(5273, LogLevel.Warning, "Following the archive: {Problem}")]
    public static partial void ArchiveLeaseFailed(this ILogger logger, string problem);

    [LoggerMessage(79, LogLevel.Information, "Following the archive in {Place} from {Lsn} on")]
    public static partial void Following(this ILogger logger, string place, Lsn lsn);

    [LoggerMessage(80, LogLevel.Warning, "The archive in {Place} cannot be followed now: {Why}")]
    public static partial void FollowFailing(this ILogger logger, string place, string why);

    [LoggerMessage(77, LogLevel.Warning, "The replica's files are not reused: {Reason}")]
    public static partial void PromotedCold(this ILogger logger, string reason);

    [LoggerMessage(5050, LogLevel.Information, "Unlogged index {Index} in database {Database} was rebuilt: its first page was never in the WAL")]
    public static partial void IndexRemade(this ILogger logger, string index, string database);

    [LoggerMessage(5051, LogLevel.Warning, "Unlogged indexes may be unusable until they are rebuilt (REINDEX): {Problem}")]
    public static partial void IndexNotRemade(this ILogger logger, string problem);
}
