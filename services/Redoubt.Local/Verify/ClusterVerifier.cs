using System.Diagnostics;
using Grpc.Core;
using Npgsql;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;
using Redoubt.Verify;
using Redoubt.Wal;

namespace Redoubt.Local.Verify;

/// <summary>
/// Compares what is stored: page checksums of all complete copies at one LSN, storage's pages with the pages that the primary's PostgreSQL and the replicas' have on
/// their own disks, and amcheck over every table and B-tree of every database. Works on a cluster in use; then each group is compared at an LSN
/// that all its copies have reached, and local pages that change meanwhile are looked at again.
/// </summary>
internal sealed class ClusterVerifier : IDisposable
{
    private static readonly TimeSpan QuietDeadline = TimeSpan.FromSeconds(15);
    private readonly SegmentId[] _groups;
    private readonly List<SegmentReader> _storage;
    private readonly List<ClusterStatus.Member> _computes;
    private readonly string _connectionString;
    private readonly Action<string> _say;

    /// <param name="status">Of a running cluster.</param>
    /// <param name="spec">What it is.</param>
    /// <param name="identity">By which its processes know this one; null: no TLS.</param>
    /// <param name="say">Gets a line for every difference and every step.</param>
    public ClusterVerifier(ClusterStatus status, ClusterSpec spec, TlsIdentity? identity, Action<string> say)
    {
        _say = say;
        _groups = [.. Enumerable.Range(0, status.Groups).Select(g => new SegmentId { Volume = spec.Volume.ToString(), Group = (uint)g })];
        _storage = [.. status.Processes.Where(p => p.Role == ProcessRoles.Storage && p.Pid is not null).Select(p => new SegmentReader(p.Name, p.Endpoint!, identity))];
        var past = spec.Replicas.Where(r => r.AsOf is not null).Select(r => r.Name).ToHashSet(); // they have what storage's newest pages lack
        _computes = [.. status.Processes.Where(p => p.Role is ProcessRoles.Primary or ProcessRoles.Replica && p.State == ProcessStates.Ready && !past.Contains(p.Name))];
        _connectionString = LocalDatabase.ConnectionString(status);
    }

    /// <summary>Pages whose copies were compared, local pages included.</summary>
    public long PagesCompared { get; private set; }

    /// <summary>Pages that differ.</summary>
    public long Mismatches { get; private set; }

    /// <summary>Complaints of amcheck.</summary>
    public long AmcheckErrors { get; private set; }

    /// <summary>Where the copies of group 0 were compared.</summary>
    public Lsn At { get; private set; }

    /// <summary>Compares everything.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        await Checkpoints.WriteAsync(_connectionString, null, cancellation);
        var points = new GroupPoint[_groups.Length];
        for (int group = 0; group < _groups.Length; group++)
        {
            points[group] = await FindPointAsync(group, cancellation);
            foreach (var part in points[group].Parts)
            {
                await CompareCopiesAsync(group, points[group], part, cancellation);
            }
        }

        At = new Lsn(points[0].At.At);
        var kinds = await RelationKinds.ReadAsync(LocalConnection, cancellation);
        foreach (var process in _computes)
        {
            string? replica = process.Uri is { } uri
                ? new Npgsql.NpgsqlConnectionStringBuilder(_connectionString) { Port = new Uri(uri).Port }.ConnectionString : null;
            await Checkpoints.WriteAsync(_connectionString, replica, cancellation);
            var local = new LocalComparison(process.DataDir, kinds, new GroupRouter(_groups.Length), _say);
            await local.RunAsync(FetchAsync, () => Checkpoints.WriteAsync(_connectionString, replica, cancellation), cancellation);
            PagesCompared += local.Compared;
            Mismatches += local.Mismatches;
            _say($"local pages of {process.Name} compared: {local.Compared}, not comparable (unlogged, or in use): {local.Skipped}");
        }

        AmcheckErrors = await new AmCheck(LocalConnection, _say).RunAsync(cancellation);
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
                : throw new CliException($"No complete copy holds {part}, so nothing can be compared; see ./redoubt status");
    }

    private string LocalConnection(string database) => new NpgsqlConnectionStringBuilder(_connectionString) { Database = database }.ConnectionString;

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
                    _say($"{client.Name} does not answer for group {group}: {e.Reason()}");
                }
            }

            var complete = states.Where(s => s.State.State == SegmentStates.Complete).ToList();
            ulong epoch = complete.Count == 0 ? 0 : complete.Max(s => s.State.Epoch);
            complete.RemoveAll(s => s.State.Epoch != epoch);
            bool quiet = complete.Count == states.Count && complete.Count > 0 && complete.All(s => s.State.Applied == s.State.Scl && s.State.Scl == complete[0].State.Scl);
            if (quiet || clock.Elapsed > QuietDeadline)
            {
                return complete.Select(s => s.State).MinBy(s => s.ReadPoint) is { } last
                    ? new GroupPoint(new GroupPosition(last.ReadPoint, last.Applied), epoch, complete)
                    : throw new CliException($"No copy of group {group} is complete, so nothing can be compared; see ./redoubt status");
            }

            await Task.Delay(50, cancellation);
        }
    }

    private async Task CompareCopiesAsync(int group, GroupPoint point, Partitions part, CancellationToken cancellation)
    {
        var holders = point.Holders(part);
        var copies = await Task.WhenAll(holders.Select(c => c.ChecksumsAsync(_groups[group], point.Epoch, point.At, part, cancellation)));
        _say($"group {group}{(part == Partitions.All ? "" : $", {part},")} at {new Lsn(point.At.At)}: {copies[0].Count} pages on {(copies.Length == 1 ? "the only copy" : $"each of {copies.Length} copies")}");
        PagesCompared += copies.Sum(copy => (long)copy.Count);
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
                Differ($"group {group}: {(order < 0 ? a[i++].Key : b[j++].Key)} exists on {(order < 0 ? nameA : nameB)} but not on {(order < 0 ? nameB : nameA)}");
            }
            else
            {
                if (a[i].Crc != b[j].Crc)
                {
                    Differ($"group {group}: {a[i].Key} differs between {nameA} and {nameB}");
                }

                i++;
                j++;
            }
        }
    }

    private void Differ(string what)
    {
        if (++Mismatches <= 20)
        {
            _say(what);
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
