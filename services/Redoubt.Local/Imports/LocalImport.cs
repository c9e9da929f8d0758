using System.Net;
using Redoubt.Control.Environments;
using Redoubt.Control.Imports;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Hosting;
using Redoubt.Local.Requests;
using Redoubt.Local.Streams;
using Redoubt.Postgres.Libpq;

namespace Redoubt.Local.Imports;

/// <summary>
/// The supervisor's side of an import or export. The primary's agent does the work: this keeps its order in the
/// <see cref="ImportFolder"/>, prepares the computes for it, and records what the agent reports.
/// </summary>
internal sealed class LocalImport(ClusterHost host, CancellationToken stop)
{
    private static readonly TimeSpan WatchPeriod = TimeSpan.FromSeconds(1);

    private readonly ImportFolder _folder = new(host.Paths);
    private readonly Lock _files = new();
    private Task _watching = Task.CompletedTask;

    /// <summary>The files that the last Begin has replaced. Forget restores them, until the new import's copy is under way.</summary>
    private (ImportOrder? Order, string? Uri, ImportStatus? Status) _previous;

    /// <summary>Resumes a stored order. Call it before a compute starts, so that the order has the status's last milestone.</summary>
    public void Start()
    {
        if (File.Exists(_folder.OrderFile))
        {
            _ = Record(null);
            Watch();
        }
    }

    /// <exception cref="CliException">The request does not fit the cluster or the present phase.</exception>
    public async Task<ImportAnswer> HandleAsync(ImportRequest request)
    {
        var now = await ObserveAsync(wakes: true);
        switch (request.Verb)
        {
            case ImportVerb.Show:
                return now;
            case ImportVerb.Begin:
                await BeginAsync(request.Order!, request.Uri!);
                break;
            case ImportVerb.Steer:
                Steer(request.Order!, request.IfRequest);
                break;
            case ImportVerb.Verify:
                Change(order => order with { VerifyRequest = order.VerifyRequest ?? ImportClient.NewId() });
                break;
            case ImportVerb.Forget:
                Forget(request.Order!.Id);
                break;
        }

        Watch();
        return await ObserveAsync(wakes: true);
    }

    /// <param name="wakes">Whether a sleeping primary is woken when it owes an answer.</param>
    public async Task<ImportAnswer> ObserveAsync(bool wakes = false)
    {
        var primary = File.Exists(_folder.OrderFile) ? await host.Status.ProbeAsync(host.Primary) : null;
        var answer = Record(primary?.Import);
        bool isOwed = answer is { Order.VerifyRequest: not null } or { Status.IsAnswered: false };
        if (wakes && isOwed && primary?.State == ProcessStates.Sleeping)
        {
            await host.WakeAsync();
        }

        return answer;
    }

    private static bool IsLocal(Conninfo uri) =>
        uri.Host is "localhost" or ['/', ..] || (IPAddress.TryParse(uri.Host, out var address) && IPAddress.IsLoopback(address));

    private static bool IsSame(ImportOrder order, ImportOrder wanted) =>
        (order.Direction, order.Method, ImportGoal.Follow) == (wanted.Direction, wanted.Method, wanted.Goal)
        && order.Goal != ImportGoal.Cancel && (wanted.Databases is null || wanted.Databases.ToHashSet().SetEquals(order.Databases ?? []));

    private static IReadOnlyList<string>? Skipped(ImportOrder order, ImportOrder wanted) => (wanted.Skip, order.Method) switch
    {
        (null, _) => order.Skip,
        (_, ImportMethod.Physical) => throw new CliException("A physical import leaves nothing out", "remove --skip."),
        var (more, _) => [.. (order.Skip ?? []).Union(more)],
    };

    /// <summary>Polls the agent in the background, so that a milestone is recorded even if no command waits for it.</summary>
    private void Watch()
    {
        lock (_files)
        {
            _watching = _watching.IsCompleted ? WatchAsync() : _watching;
        }

        async Task WatchAsync()
        {
            do
            {
                await Task.Delay(WatchPeriod, stop);
            }
            while (await ObserveAsync() is { Order: not null, Status.IsSettled: false });
        }
    }

    /// <summary>Merges the agent's report into the stored status and order, and saves them if something essential has changed.</summary>
    private ImportAnswer Record(ImportReport? report)
    {
        lock (_files)
        {
            var (order, saved) = (_folder.Order, _folder.Status);
            if (order is null)
            {
                return new(saved is { IsSettled: true } ? saved : null, null, IsReported: false);
            }

            var known = saved?.Id == order.Id ? saved with { Request = order.Request } : ImportStatus.Of(order);
            var status = known.With(report);
            var next = status switch
            {
                { IsAnswered: true, IsSettled: true } when order.Goal == ImportGoal.Cancel => null,
                _ when order.VerifyRequest is { } asked && status.Verification?.Request == asked => order with { VerifyRequest = null },
                { RefusedRequest: { } refused } when refused != order.RefusedRequest => order with { RefusedRequest = refused },
                _ => order,
            };
            next = next is null || next.Reached == status.Milestone ? next : next with { Reached = status.Milestone };
            if (!ReferenceEquals(next, order) || Essence(status) != Essence(known))
            {
                _folder.Save(next, _folder.Uri, status);
            }

            _previous = status.Phase is ImportPhases.Checking or ImportPhases.Checked or ImportPhases.Refused ? _previous : default;
            return new(status, next, IsReported: report?.Id == order.Id);
        }

        static string Essence(ImportStatus s) => $"{s.Phase} {s.AnsweredRequest} {s.Warnings?.Count} {string.Concat(s.Leftovers ?? [])}";
    }

    private async Task BeginAsync(ImportOrder wanted, string uri)
    {
        if (host.Spec is { Follows: not null } standby)
        {
            throw new CliException($"{standby.Name} is a standby cluster", $"run ./redoubt promote {host.Options} first.");
        }

        if (host.Spec is { CopyId: not null } copy && wanted.Direction == ImportDirection.Import)
        {
            throw new CliException($"{copy.Name} is a restored copy, which connects to no other server", "import into a new cluster.");
        }

        var server = Conninfo.Parse(uri);
        lock (_files)
        {
            var (order, status) = (_folder.Order, _folder.Status);
            if (order is { Goal: not ImportGoal.Check } && status is { IsSettled: false })
            {
                var present = _folder.Uri is { } text ? Conninfo.Parse(text) : server;
                if (!IsSame(order, wanted) || (present.Host, present.Port) != (server.Host, server.Port))
                {
                    throw new CliException(
                        $"{host.Spec.Name} has an unfinished {status.Title()}",
                        $"finish it, or run ./redoubt import cancel {host.Options}");
                }

                // The command repeats the unfinished import. A new --skip counts as a new request, so it does not retry a refused cutover.
                order = order with { ClusterAddress = wanted.ClusterAddress ?? order.ClusterAddress, Skip = Skipped(order, wanted) };
                bool resumes = status is { Phase: ImportPhases.Failed, IsPhysical: false } || wanted.Skip is not null;
                order = resumes ? order with { Goal = wanted.Goal, Request = wanted.Request } : order;
                _folder.Save(order, uri, status with { Request = order.Request });
                return;
            }

            wanted = wanted.Direction == ImportDirection.Export ? wanted with { ClusterAddress = Address(wanted, server) } : wanted;
        }

        // The agent runs its checks as soon as it sees the order, so wal_level is raised before the order is saved.
        if (wanted is { Goal: not ImportGoal.Check, Method: ImportMethod.Logical })
        {
            _ = ClusterFiles.WriteConfiguration(host.Stored, host.Paths, imports: true);
            await WalLevel.RaiseAsync(host, "postgres", stop, ImportParameters.Names(host.Spec.Postgres));
        }

        lock (_files)
        {
            if (_folder is { Order.Goal: not ImportGoal.Check, Status.IsSettled: false })
            {
                throw new CliException("Another command has begun meanwhile", $"see ./redoubt import status {host.Options}");
            }

            _previous = _folder.Order?.Goal == ImportGoal.Check ? _previous : (_folder.Order, _folder.Uri, _folder.Status);
            _folder.Save(wanted, uri, ImportStatus.Of(wanted) with { Server = server.ToString() });
        }
    }

    private void Steer(ImportOrder wanted, string? ifRequest) => Change(order =>
    {
        if (ifRequest is not null && ifRequest != order.Request)
        {
            return order;
        }

        if (_folder.Status?.Against(wanted.Goal, wanted.Reverse) is { } why)
        {
            throw new CliException(why);
        }

        return order with
        {
            Goal = wanted.Goal,
            Request = wanted.Request,
            Skip = Skipped(order, wanted),
            Reverse = wanted.Goal == ImportGoal.Cutover && _folder.Status?.IsCutOver != true ? wanted.Reverse : order.Reverse,
            ClusterAddress = !wanted.Reverse ? order.ClusterAddress
                : Address(wanted with { ClusterAddress = wanted.ClusterAddress ?? order.ClusterAddress }, Conninfo.Parse(_folder.Uri!)),
        };
    });

    private void Change(Func<ImportOrder, ImportOrder> change)
    {
        lock (_files)
        {
            var order = change(_folder.Order ?? throw ImportClient.None(host.Spec.Name, host.Paths));
            _folder.Save(order, _folder.Uri, (_folder.Status ?? ImportStatus.Of(order)) with { Request = order.Request });
        }
    }

    private void Forget(string id)
    {
        lock (_files)
        {
            if (_folder.Order?.Id == id)
            {
                _folder.Save(_previous.Order, _previous.Uri, _previous.Status);
                _previous = default;
                _ = ClusterFiles.WriteConfiguration(host.Stored, host.Paths);
            }
        }
    }

    /// <summary>The address at which the other server reaches this cluster. It is on loopback, so another machine needs a tunnel.</summary>
    private string Address(ImportOrder wanted, Conninfo server)
    {
        string own = $"127.0.0.1:{host.Primary.Is.Environment[Variables.Port]}";
        return wanted.ClusterAddress ?? (IsLocal(server) ? own : throw CliException.Usage(
            $"{server.Host} must connect to {host.Spec.Name}, which listens only on {own}",
            "forward a port to it, and name that with --address HOST:PORT."));
    }
}
