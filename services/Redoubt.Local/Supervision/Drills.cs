using Redoubt.Control.Status;
using Redoubt.Control.Values;
using Redoubt.Local.Branches;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Upgrades;

namespace Redoubt.Local.Supervision;

/// <summary>Injects the faults of <c>./redoubt drill</c> into a cluster's processes.</summary>
internal sealed class Drills(SupervisedCluster host)
{
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(5) };

    /// <exception cref="CliException">It is not exactly one storage process.</exception>
    public static ManagedProcess OneCopy(List<ManagedProcess> targets, string kind) => targets is [{ Is.Role: ProcessRoles.Storage } copy]
        ? copy
        : throw CliException.Usage($"drill {kind} takes one storage process, such as storage-0.");

    /// <param name="target">See <see cref="Find"/>. For the drill <c>archive</c> it is the fault.</param>
    /// <param name="amount">Bytes to corrupt, or milliseconds of a delay or of a flap.</param>
    /// <exception cref="CliException">There is no such target, or the process refuses.</exception>
    public async Task<string> RunAsync(string kind, string target, long amount)
    {
        if (kind == "archive")
        {
            return await BreakArchiveAsync(target);
        }

        // Of the computes only the primary can be cut off, so "compute" means the primary, even after a failover.
        var targets = Find(kind is "partition" or "heal" && target == "compute" ? ProcessRoles.Primary : target);
        string names = string.Join(", ", targets.Select(process => process.Is.Name));
        foreach (var copy in targets.Where(each => each.Is.Role == ProcessRoles.Storage && kind is "kill" or "stop" or "start" or "wipe"))
        {
            await host.Kept.DrillAsync(kind, copy.Is.Name);
        }

        switch (kind)
        {
            case "kill" or "wipe":
                await Task.WhenAll(targets.Select(each => Task.Run(() => each.KillAsync(stay: false, wipe: kind == "wipe"))));
                return $"{(kind == "wipe" ? "wiped" : "killed")} {names}";
            case "stop":
                await Task.WhenAll(targets.Select(each => Task.Run(() => each.KillAsync(stay: true, wipe: false))));
                host.Volume.Issuer.Resume();
                return $"stopped {names}; ./redoubt drill start {(target == ProcessRoles.Primary ? names : target)} brings it back";
            case "start":
                RollbackMarks.Reopen(host.Paths, host.Spec);
                await Task.WhenAll(targets.Select(each => each.StartAsync()));
                return $"started {names}";
            case "corrupt":
                return $"{Corruption.Flip(OneCopy(targets, kind).Is.DataDir, amount)} of {names}";
            case "partition" or "heal" when targets.Exists(each => each.Is.Role is not (ProcessRoles.Primary or ProcessRoles.Storage)):
                throw CliException.Usage(
                    $"drill {kind} takes primary, storage or a zone", $"./redoubt drill stop {target} takes a {targets[0].Is.Role} away.");
            case "partition" or "heal":
                // The fault is injected in storage, so cutting off the primary means partitioning every copy.
                var copies = targets is [{ Is.Role: ProcessRoles.Primary }] ? host.Storage : targets;
                await Task.WhenAll(copies.Where(copy => copy.Pid is not null).Select(copy => PostAsync(copy, kind)));
                host.Volume.Issuer.Resume();
                return $"{kind}ed {names}";
            case "slow":
                await PostAsync(OneCopy(targets, kind), kind, $"?ms={amount}");
                return $"{names} answers {amount} ms late";
            case "flap":
                await Task.WhenAll(targets.Select(each => PostAsync(OneCopy([each], kind), kind, $"?ms={amount}")));
                return $"the link of {names} goes down and up every {amount} ms; ./redoubt drill heal {target} ends it";
            case "fill":
                await PostAsync(OneCopy(targets, kind), kind);
                return $"the disk of {names} is full; ./redoubt drill heal {target} empties it";
            default:
                throw CliException.Usage($"There is no drill '{kind}'.");
        }
    }

    /// <summary>The processes that a name stands for: <c>primary</c>, a process's own name, or a zone such as <c>zone-a</c>.</summary>
    public List<ManagedProcess> Find(string target)
    {
        var processes = host.Processes;
        var branches = host.Branches.Computes.All.Select(branch => branch.Process);
        var all = processes.All.Append(host.Gateway.Process).Concat(branches).Concat(host.Streams.Processes)
            .OfType<ManagedProcess>().ToList();
        List<ManagedProcess> found = target switch
        {
            ProcessRoles.Primary => [processes.Primary],
            _ when target.StartsWith("zone-", StringComparison.Ordinal) => [.. processes.Storage.Where(p => $"zone-{p.Is.Zone}" == target)],
            _ => all.FindAll(process => process.Is.Name == target),
        };
        if (found.Count > 0)
        {
            return found;
        }

        if (target.StartsWith(BranchCompute.NameOf(""), StringComparison.Ordinal))
        {
            throw new CliException(
                $"{UserText.Quote(target)} has no process: a branch gets one when a client connects", "see ./redoubt branch list.");
        }

        string known = string.Join(", ", all.Select(process => process.Is.Name));
        throw CliException.Usage($"There is no '{target}' here", $"use one of primary, {known}, zone-a, zone-b, zone-c.");
    }

    private static async Task SendAsync(ManagedProcess process, string drill)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{process.Is.Http}/drill/{drill}");
            request.Headers.Authorization = new("Bearer", DrillToken.Read());
            using var answer = await Http.SendAsync(request);
            if (!answer.IsSuccessStatusCode)
            {
                throw new CliException($"{process.Is.Name} refuses the drill '{drill}' (HTTP {(int)answer.StatusCode}).");
            }
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            throw new CliException($"{process.Is.Name} does not answer: {e.Message}");
        }
    }

    private async Task<string> BreakArchiveAsync(string fault)
    {
        if (host.Spec is { Archive: null, Origin.Store: null })
        {
            throw CliException.Usage($"{host.Spec.Name} has no archive", $"start it with ./redoubt up {host.Options} --archive URL.");
        }

        await Task.WhenAll(host.Storage.Where(copy => copy.Pid is not null).Select(copy => PostAsync(copy, "archive", $"?fault={fault}")));
        return fault == "none" ? "the archive's store works again"
            : $"the archive's store is {fault}; ./redoubt drill archive none ends it";
    }

    private async Task PostAsync(ManagedProcess copy, string kind, string query = "")
    {
        // The processes of a kept volume still have the faults that they got before the upgrade.
        foreach (var kept in kind is "heal" or "archive" ? host.Kept.Beside(copy.Is.Name) : [])
        {
            await SendAsync(kept, kind + query).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await SendAsync(copy, kind + query);
    }
}
