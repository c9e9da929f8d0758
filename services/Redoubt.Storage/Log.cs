using Redoubt.Wal;

namespace Redoubt.Storage;

/// <summary>Every message this process logs.</summary>
internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Information, "{Name} (zone {Zone}, copy {Index}) of volume {Volume} listens on {Grpc}, status on {Http}")]
    public static partial void Started(this ILogger log, string name, string zone, int index, string volume, string grpc, string http);

    [LoggerMessage(2, LogLevel.Information, "group {Group}: opened at scl {Scl}, applied {Applied}, epoch {Epoch}, in {Ms} ms")]
    public static partial void SegmentOpened(this ILogger log, int group, Lsn scl, Lsn applied, ulong epoch, long ms);

    [LoggerMessage(90, LogLevel.Information, "group {Group}: upgraded from format {Format}; the release that wrote it cannot open it any more")]
    public static partial void Upgraded(this ILogger log, int group, int format);

    [LoggerMessage(3, LogLevel.Information, "group {Group}: epoch {Epoch} granted to {Writer} at scl {Scl}")]
    public static partial void EpochGranted(this ILogger log, int group, ulong epoch, string writer, Lsn scl);

    [LoggerMessage(4, LogLevel.Warning, "group {Group}: epoch {Epoch} refused to {Writer}; the current epoch is {Current}")]
    public static partial void EpochRefused(this ILogger log, int group, ulong epoch, string writer, ulong current);

    [LoggerMessage(5, LogLevel.Information, "group {Group}: epoch {Epoch} truncated above {Above} (group end {GroupEnd}); scl {Before} → {After}")]
    public static partial void Truncated(this ILogger log, int group, ulong epoch, Lsn above, Lsn groupEnd, Lsn before, Lsn after);

    [LoggerMessage(6, LogLevel.Information, "group {Group}: learned epoch {Epoch} from {Peer}; scl {Before} → {After}")]
    public static partial void HistoryLearned(this ILogger log, int group, ulong epoch, string peer, Lsn before, Lsn after);

    [LoggerMessage(7, LogLevel.Warning, "group {Group}: writer of epoch {Epoch} is fenced; the current epoch is {Current}")]
    public static partial void Fenced(this ILogger log, int group, ulong epoch, ulong current);

    [LoggerMessage(8, LogLevel.Error, "group {Group}: corruption found in {Where}: {What}")]
    public static partial void CorruptionFound(this ILogger log, int group, string where, string what);

    [LoggerMessage(9, LogLevel.Warning, "group {Group}: corruption repaired: {What}")]
    public static partial void CorruptionRepaired(this ILogger log, int group, string what);

    [LoggerMessage(10, LogLevel.Error, "group {Group}: the log cannot be written and is retried: {Error}")]
    public static partial void LogFailing(this ILogger log, int group, string error);

    [LoggerMessage(11, LogLevel.Information, "group {Group}: the log can be written again")]
    public static partial void LogWorking(this ILogger log, int group);

    [LoggerMessage(12, LogLevel.Error, "group {Group}: applying stopped after {Applied} ({Times} time(s) since the last report) and is retried: {Error}")]
    public static partial void ApplyFailed(this ILogger log, int group, Lsn applied, int times, string error);

    [LoggerMessage(13, LogLevel.Information, "group {Group}: fetched {Frames} frames from {Peer}; scl {Before} → {After}")]
    public static partial void CaughtUp(this ILogger log, int group, int frames, string peer, Lsn before, Lsn after);

    [LoggerMessage(14, LogLevel.Warning, "group {Group}: rebuilding from {Peer}: no peer's log reaches back to {Scl}, where this copy ends, or its page store is damaged")]
    public static partial void RebuildBegun(this ILogger log, int group, string peer, Lsn scl);

    [LoggerMessage(121, LogLevel.Warning, "group {Group}: no space to catch up from {Applied}: discarding the page store of {Bytes} bytes to copy a peer's of {PeerBytes} bytes")]
    public static partial void StoreDiscarded(this ILogger log, int group, Lsn applied, long bytes, long peerBytes);

    [LoggerMessage(15, LogLevel.Information, "group {Group}: rebuilt at {At} from {Peer}, {Bytes} bytes")]
    public static partial void Rebuilt(this ILogger log, int group, Lsn at, string peer, long bytes);

    [LoggerMessage(16, LogLevel.Debug, "group {Group}: peer {Peer} could not be asked: {Error}")]
    public static partial void PeerFailed(this ILogger log, int group, string peer, string error);

    [LoggerMessage(17, LogLevel.Warning, "group {Group}: this copy is new but the volume is not: it joins after catching up to {Target}")]
    public static partial void Rejoining(this ILogger log, int group, Lsn target);

    [LoggerMessage(18, LogLevel.Information, "group {Group}: joined the volume at scl {Scl}")]
    public static partial void Joined(this ILogger log, int group, Lsn scl);

    [LoggerMessage(19, LogLevel.Error, "group {Group}: WAL of epoch {Epoch} contradicts what is stored: {Error}")]
    public static partial void Contradiction(this ILogger log, int group, ulong epoch, string error);

    [LoggerMessage(20, LogLevel.Information, "group {Group}: removed log up to {Base}, {Bytes} bytes are left")]
    public static partial void LogTrimmed(this ILogger log, int group, Lsn @base, long bytes);

    [LoggerMessage(21, LogLevel.Information, "group {Group}: an unfinished import was truncated; starting empty")]
    public static partial void ImportReset(this ILogger log, int group);

    [LoggerMessage(22, LogLevel.Warning, "drill: {What}")]
    public static partial void Drill(this ILogger log, string what);

    [LoggerMessage(23, LogLevel.Warning, "group {Group}: background work failed and is retried later: {Error}")]
    public static partial void BackgroundFailed(this ILogger log, int group, string error);

    [LoggerMessage(27, LogLevel.Warning, "group {Group}: the page store failed and is reopened; WAL after {Applied} is applied again")]
    public static partial void StoreReopened(this ILogger log, int group, Lsn applied);

    [LoggerMessage(28, LogLevel.Warning, "{What}")]
    public static partial void DiskChanged(this ILogger log, string what);

    [LoggerMessage(24, LogLevel.Error, "{Method} failed")]
    public static partial void CallFailed(this ILogger log, string method, Exception error);

    [LoggerMessage(25, LogLevel.Warning, "a stream was refused or broken off: {Reason}")]
    public static partial void StreamRefused(this ILogger log, string reason);

    [LoggerMessage(26, LogLevel.Error, "a page read failed")]
    public static partial void PageReadFailed(this ILogger log, Exception error);

    [LoggerMessage(27, LogLevel.Error, "group {Group}: WAL from {Scl} to {Promised} that this copy may have acknowledged is lost here: the copy counts in no quorum until that is repaired")]
    public static partial void LogLacking(this ILogger log, int group, Lsn scl, Lsn promised);

    [LoggerMessage(29, LogLevel.Error, "group {Group}: {What}")]
    public static partial void Quarantined(this ILogger log, int group, string what);

    [LoggerMessage(42, LogLevel.Warning, "the TLS files have changed but are unusable; the previous ones stay in use: {Problem}")]
    public static partial void TlsFilesRefused(this ILogger log, string problem);

    [LoggerMessage(40, LogLevel.Warning, "{Count} connection(s) were refused since the last such line, the last one because {Reason}")]
    public static partial void ConnectionsRefused(this ILogger log, int count, string reason);

    [LoggerMessage(41, LogLevel.Error, "no connection can be accepted now: {Error}; retrying")]
    public static partial void AcceptFailing(this ILogger log, string error);

    [LoggerMessage(42, LogLevel.Error, "a stream failed with an unexpected error")]
    public static partial void StreamFailed(this ILogger log, Exception error);

    [LoggerMessage(43, LogLevel.Error, "background thread {Thread} failed and continues")]
    public static partial void ThreadFailed(this ILogger log, string thread, Exception error);

    [LoggerMessage(44, LogLevel.Warning, "this process may open {Descriptors} files and sockets: at most {Connections} connections are served (REDOUBT_MAX_CONNECTIONS)")]
    public static partial void FewDescriptors(this ILogger log, int descriptors, int connections);

    [LoggerMessage(50, LogLevel.Information, "group {Group}: snapshot '{Name}' pins {At}")]
    public static partial void Pinned(this ILogger log, int group, string name, Lsn at);

    [LoggerMessage(54, LogLevel.Information, "group {Group}: configuration {Generation} is stored; disk {Disk} is {Standing}")]
    public static partial void Configured(this ILogger log, int group, ulong generation, string disk, string standing);

    [LoggerMessage(80, LogLevel.Information, "issued {Configuration}")]
    public static partial void Issued(this ILogger log, string configuration);

    [LoggerMessage(81, LogLevel.Error, "no configuration can be issued with {File}: {Error}")]
    public static partial void IssuerFailed(this ILogger log, string file, string error);

    [LoggerMessage(52, LogLevel.Information, "group {Group}: restoring from {Source}")]
    public static partial void Seeded(this ILogger log, int group, string source);

    [LoggerMessage(53, LogLevel.Information, "group {Group}: all {Pages} pages of {Source} are copied: the source is no longer needed")]
    public static partial void Hydrated(this ILogger log, int group, long pages, string source);

    [LoggerMessage(60, LogLevel.Information, "group {Group}: the archive begins at {At}")]
    public static partial void ArchiveBegun(this ILogger log, int group, Lsn at);

    [LoggerMessage(61, LogLevel.Information, "group {Group}: this copy writes the archive from {At} on")]
    public static partial void ArchiveTaken(this ILogger log, int group, Lsn at);

    [LoggerMessage(62, LogLevel.Error, "group {Group}: WAL from {From} to {To} was removed before it was archived: no point in time from there to the next base backup can be restored")]
    public static partial void ArchiveBroken(this ILogger log, int group, Lsn from, Lsn to);

    [LoggerMessage(63, LogLevel.Warning, "group {Group}: WAL archiving is stalled and is retried: {Problem}")]
    public static partial void ArchiveFailing(this ILogger log, int group, string problem);

    [LoggerMessage(64, LogLevel.Information, "group {Group}: WAL archiving has resumed")]
    public static partial void ArchiveWorking(this ILogger log, int group);

    [LoggerMessage(65, LogLevel.Information,
        "group {Group}: the archive has a base backup at {At}: {Pages} pages, {Bytes} bytes of objects were new, {Read} pages were read")]
    public static partial void BaseArchived(this ILogger log, int group, Lsn at, long pages, long bytes, long read);

    [LoggerMessage(66, LogLevel.Information, "group {Group}: {Objects} objects of the archive that no restore to {From} or later needs are deleted")]
    public static partial void ArchiveTrimmed(this ILogger log, int group, long objects, Lsn from);

    [LoggerMessage(269, LogLevel.Warning, "group {Group}: the base backup at {At} is not confirmed, and retires no older one: {Problem}")]
    public static partial void BaseUnconfirmed(this ILogger log, int group, Lsn at, string problem);

    [LoggerMessage(270, LogLevel.Error, "group {Group}: the base backup at {At} differs from a copy: {Problem}")]
    public static partial void BaseDiffers(this ILogger log, int group, Lsn at, string problem);

    [LoggerMessage(271, LogLevel.Information, "a reader's lease on the archive at {At} has expired: it was not renewed for a day")]
    public static partial void ArchiveLeaseExpired(this ILogger log, Lsn at);

    [LoggerMessage(272, LogLevel.Warning, "{Problem}")]
    public static partial void ArchiveLeaseFailed(this ILogger log, string problem);

    [LoggerMessage(120, LogLevel.Warning, "group {Group}: the archive has lost objects: {What}")]
    public static partial void ArchiveLoss(this ILogger log, int group, string what);

    [LoggerMessage(51, LogLevel.Information, "group {Group}: snapshot '{Name}' of {At} is deleted")]
    public static partial void Unpinned(this ILogger log, int group, string name, Lsn at);
}
