using System.Diagnostics;
using Grpc.Core;
using Npgsql;
using Redoubt.Control.Postgres;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Verify.Pages;
using Redoubt.Postgres;
using Redoubt.Processes.PageMaps;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Local.Verify;

/// <summary>
/// Compares what is stored: page checksums of all complete copies at one LSN, storage's pages with the pages that the primary's PostgreSQL and the replicas' have on
/// their own disks, and the tables, indexes and sequences of every database. Works on a cluster in use; then each group is compared at an LSN
/// that all its copies have reached, and local pages that change meanwhile are looked at again.
/// </summary>
internal sealed class ClusterVerifier : IDisposable
{
    private static readonly TimeSpan QuietDeadline = TimeSpan.FromSeconds(15);

    /// <summary>No user's setting, function or operator may take part. Values must survive their way through text.</summary>
    private static readonly string SessionOptions = NeutralSession.Options(
        [
            .. NeutralSession.Settings, ("search_path", "pg_catalog,pg_temp"), ("standard_conforming_strings", "on"), ("DateStyle", "ISO"),
            ("extra_float_digits", "3"), ("jit", "off"), ("max_parallel_workers_per_gather", "0"),
        ],
        "postgres");

    private readonly SegmentId[] _groups;
    private readonly List<SegmentReader> _storage;
    private readonly List<ClusterStatus.Member> _computes;
    private readonly string _server;
    private readonly int _copies;

    /// <summary>By group, the end of its WAL just after the last checkpoint. Under load, the current end is hardly ever applied.</summary>
    private readonly Dictionary<int, ulong> _awaited = [];

    /// <param name="status">Of a running cluster.</param>
    /// <param name="spec">What it is.</param>
    /// <param name="identity">By which its processes know this one; null: no TLS.</param>
    /// <param name="say">Gets a line for every difference and every step.</param>
    public ClusterVerifier(ClusterStatus status, ClusterSpec spec, TlsIdentity? identity, Action<string> say)
    {
        Report = new VerifyReport(say);
        _groups = [.. Enumerable.Range(0, status.Groups).Select(g => new SegmentId { Volume = spec.Volume.ToString(), Group = (uint)g })];
        _storage = [.. status.Processes.Where(p => p.Role == ProcessRoles.Storage && p.Pid is not null).Select(p => new SegmentReader(p.Name, p.Endpoint!, identity))];
        var past = spec.Replicas.Where(r => r.AsOf is not null).Select(r => r.Name).ToHashSet(); // they have what storage's newest pages lack
        _computes = [.. status.Processes.Where(p => p.Role is ProcessRoles.Primary or ProcessRoles.Replica && p.State == ProcessStates.Ready && !past.Contains(p.Name))];
        _server = new NpgsqlConnectionStringBuilder(LocalDatabase.ConnectionString(status)) { Options = SessionOptions }.ConnectionString;
        _copies = status.Processes.Count(p => p.Role == ProcessRoles.Storage);
        int computes = status.Processes.Count(p => p.Role is ProcessRoles.Primary or ProcessRoles.Replica);
        Report.NotChecked.Add("replicas", "the replica is not ready, or shows a point in time", computes - _computes.Count);
    }

    /// <summary>Complete when <see cref="RunAsync"/> has returned.</summary>
    public VerifyReport Report { get; }

    /// <summary>Where the copies of group 0 were compared.</summary>
    public Lsn At { get; private set; }

    /// <summary>Compares everything.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var (first, databases) = await ListDatabasesAsync(cancellation);
        string primary = LocalConnection(first);
        await CheckpointAsync(primary, null, cancellation);
        var points = new GroupPoint[_groups.Length];
        for (int group = 0; group < _groups.Length; group++)
        {
            points[group] = await FindPointAsync(group, cancellation);
            Report.NotChecked.Add("copies of groups", "the copy does not answer, or is not complete", _copies - points[group].Copies.Count);
            foreach (var part in points[group].Parts)
            {
                await CompareCopiesAsync(group, points[group], part, cancellation);
            }
        }

        At = new Lsn(points[0].At.At);
        var kinds = await RelationKinds.ReadAsync(LocalConnection, first, cancellation);
        var router = new GroupRouter(_groups.Length);
        await StoredSequenceCheck.RunAsync(kinds, router, FetchAsync, Report, cancellation);
        foreach (var process in _computes)
        {
            string? replica = process.Uri is { } uri
                ? new Npgsql.NpgsqlConnectionStringBuilder(primary) { Port = new Uri(uri).Port }.ConnectionString : null;
            await CheckpointAsync(primary, replica, cancellation);
            using var map = PageMap.Open(PageMap.PathOf(process.DataDir));
            var local = new LocalComparison(process.DataDir, map, kinds, router, FetchAsync, Report);
            await local.RunAsync(() => CheckpointAsync(primary, replica, cancellation), cancellation);
            Report.PagesCompared += local.Compared;
            Report.Step($"local pages of {process.Name} compared: {local.Compared}");
        }

        foreach (string database in databases)
        {
            await using var session = await CheckSession.OpenAsync(LocalConnection(database), Report, cancellation);
            if (session is not null)
            {
                await AmCheck.RunAsync(session, cancellation);
                await BrinCheck.RunAsync(session, cancellation);
                await InitForkCheck.RunAsync(session, cancellation);
                await SequenceCheck.RunAsync(session, cancellation);
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _storage.ForEach(client => client.Dispose());

    /// <summary>Where these copies of a group can be read.</summary>
    private sealed record GroupPoint(GroupPosition At, ulong Epoch, List<(SegmentReader Client, SegmentState State)> Copies)
    {
        /// <summary>All partitions at once where every copy holds all or none, else the shards.</summary>
        public IReadOnlyList<Partitions> Parts =>
            Copies.Exists(c => c.State.Pages().ShardNumbers().Length == 1) ? Partitions.Shards : [Partitions.All];

        public List<SegmentReader> Holders(Partitions part) =>
            Copies.Where(c => c.State.Pages().Covers(part)).Select(c => c.Client).ToList() is [_, ..] holders
                ? holders
                : throw new CliException($"No complete copy holds {part}, so nothing can be compared", "see ./redoubt status");
    }

    private string LocalConnection(string database) => new NpgsqlConnectionStringBuilder(_server) { Database = database }.ConnectionString;

    private Task<Checkpoints.Written> CheckpointAsync(string primary, string? replica, CancellationToken cancellation)
    {
        _awaited.Clear();
        return Checkpoints.WriteAsync(primary, replica, cancellation);
    }

    /// <summary>Those that take connections, and the one that was asked. The others are reported as not checked.</summary>
    private async Task<(string Asked, List<string> All)> ListDatabasesAsync(CancellationToken cancellation)
    {
        foreach (string database in (string[])["postgres", "template1"])
        {
            // A refusal is reported when that database has its turn.
            await using var session = await CheckSession.OpenAsync(LocalConnection(database), new VerifyReport(_ => { }), cancellation);
            if (session is null)
            {
                continue;
            }

            const string sql = "SELECT datname::text, datallowconn FROM pg_database ORDER BY oid";
            var all = await session.ListAsync(sql, row => (Name: row.GetString(0), IsOpen: row.GetBoolean(1)), cancellation);
            foreach (var (name, _) in all.Where(each => !each.IsOpen))
            {
                string reason = $"database {Quote.PrintableName(name)} takes no connections, so only its pages are compared";
                Report.NotChecked.Add("databases", reason);
            }

            return (database, [.. all.Where(each => each.IsOpen).Select(each => each.Name)]);
        }

        throw new CliException("Neither postgres nor template1 takes a local connection of the user postgres", "allow one of them.");
    }

    /// <summary>Waits a little for copies that are behind, then takes what all complete ones have applied.</summary>
    private async Task<GroupPoint> FindPointAsync(int group, CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        while (true)
        {
            var states = new List<(SegmentReader Client, SegmentState State)>();
            foreach (var client in _storage)
            {
                try
                {
                    states.Add((client, await client.StateAsync(_groups[group], cancellation)));
                }
                catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
                {
                    Report.Step($"{client.Name} does not answer for group {group}: {e.Reason()}");
                }
            }

            var complete = states.Where(s => s.State.State == SegmentStates.Complete).ToList();
            ulong epoch = complete.Count == 0 ? 0 : complete.Max(s => s.State.Epoch);
            complete.RemoveAll(s => s.State.Epoch != epoch);
            bool areAllComplete = complete.Count == states.Count && complete.Count > 0;
            if ((areAllComplete && HaveCaughtUp(group, [.. complete.Select(s => s.State)])) || clock.Elapsed > QuietDeadline)
            {
                return complete.Select(s => s.State).MinBy(s => s.ReadPoint) is { } last
                    ? new GroupPoint(new GroupPosition(last.ReadPoint, last.Applied), epoch, complete)
                    : throw new CliException($"No copy of group {group} is complete, so nothing can be compared", "see ./redoubt status");
            }

            await Task.Delay(50, cancellation);
        }
    }

    private bool HaveCaughtUp(int group, List<SegmentState> copies)
    {
        // The end goes back when a new primary truncates the WAL.
        ulong end = Math.Min(copies.Max(copy => copy.Scl), _awaited.GetValueOrDefault(group, ulong.MaxValue));
        _awaited[group] = end;
        return copies.TrueForAll(copy => copy.Applied >= end);
    }

    private async Task CompareCopiesAsync(int group, GroupPoint point, Partitions part, CancellationToken cancellation)
    {
        var holders = point.Holders(part);
        var copies = await Task.WhenAll(holders.Select(c => c.ChecksumsAsync(_groups[group], point.Epoch, point.At, part, cancellation)));
        Report.Step($"group {group}{(part == Partitions.All ? "" : $", {part},")} at {new Lsn(point.At.At)}: {copies[0].Count} pages on {(copies.Length == 1 ? "the only copy" : $"each of {copies.Length} copies")}");
        Report.PagesCompared += copies.Sum(copy => (long)copy.Count);
        for (int i = 1; i < copies.Length; i++)
        {
            Merge(group, holders[0].Name, copies[0], holders[i].Name, copies[i]);
        }
    }

    private void Merge(int group, string nameA, List<(PageKey Key, uint Crc)> a, string nameB, List<(PageKey Key, uint Crc)> b)
    {
        for (int i = 0, j = 0; i < a.Count || j < b.Count;)
        {
            int order = i == a.Count ? 1 : j == b.Count ? -1 : a[i].Key.CompareTo(b[j].Key);
            if (order != 0)
            {
                Report.Mismatch($"group {group}: {(order < 0 ? a[i++].Key : b[j++].Key)} exists on {(order < 0 ? nameA : nameB)} but not on {(order < 0 ? nameB : nameA)}");
            }
            else
            {
                if (a[i].Crc != b[j].Crc)
                {
                    Report.Mismatch($"group {group}: {a[i].Key} differs between {nameA} and {nameB}");
                }

                i++;
                j++;
            }
        }
    }

    /// <summary>Pages of one group as storage has them now.</summary>
    private async Task<LocalComparison.Fetched> FetchAsync(int group, IReadOnlyList<PageKey> keys, CancellationToken cancellation)
    {
        var point = await FindPointAsync(group, cancellation);
        var (pages, found) = (new byte[keys.Count * PageRedo.PageSize], new byte[keys.Count]);
        foreach (var part in keys.Index().GroupBy(key => point.Parts.First(p => p.Holds(key.Item))))
        {
            var holder = point.Holders(part.Key)[0];
            var reply = await holder.PagesAsync(_groups[group], point.Epoch, point.At, [.. part.Select(k => k.Item)], cancellation);
            foreach (var (from, (to, _)) in part.Index())
            {
                reply.Pages.Span.Slice(from * PageRedo.PageSize, PageRedo.PageSize).CopyTo(pages.AsSpan(to * PageRedo.PageSize));
                found[to] = reply.Found[from];
            }
        }

        return new LocalComparison.Fetched(new Lsn(point.At.At), pages, found);
    }
}
