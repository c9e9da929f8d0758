using System.Diagnostics;
using System.Globalization;
using Npgsql;
using Redoubt.Control.Environments;
using Redoubt.Control.Replicas;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Processes;

namespace Redoubt.Local.Supervision;

/// <content>Another process becomes the primary, at the same port; the one before becomes a replica.</content>
internal sealed partial class Supervisor
{
    private const int PromoteSignal = 10; // SIGUSR1
    private static readonly TimeSpan WritePatience = TimeSpan.FromSeconds(5);

    /// <summary>Who does not say within it how far it is behind is not the one to wait for.</summary>
    private static readonly TimeSpan ChoicePatience = TimeSpan.FromMilliseconds(300);

    /// <summary>Makes a replica the primary.</summary>
    /// <param name="to">Which; null: the one that is least behind. Without replicas a failover starts the primary anew.</param>
    /// <param name="isPlanned">The primary stops in order first; else it is killed.</param>
    /// <exception cref="CliException">There is no such replica that could take over, and the primary stays; or it did not become ready in time.</exception>
    public async Task<string> FailoverAsync(string? to, bool isPlanned)
    {
        await _changing.WaitAsync(_stop.Token);
        try
        {
            if (_spec.Follows is { } followed)
            {
                throw new CliException($"{_spec.Name} follows {followed.Place} and has no primary; ./redoubt promote {_paths.Options(_spec.Name)} gives it one.");
            }

            long began = Stopwatch.GetTimestamp();
            var old = _processes[^1];
            if (await ChooseAsync(to) is not { } next)
            {
                if (isPlanned)
                {
                    throw new CliException("No replica runs that could become the primary; add one with ./redoubt replica add.");
                }

                await old.KillAsync(stay: false, wipe: false);
                await WaitUntilPrimaryAsync(old);
                return string.Create(null, $"{old.Is.Name} is the primary again, after {Stopwatch.GetElapsedTime(began).TotalSeconds:0.00} s; no replica runs");
            }

            Task dying;
            if (isPlanned)
            {
                await WakeAsync();
                await RequireReadyAsync(next);
                await WritePagesAsync(old, next);
                dying = old.StopAsync(ComputePatience);
                await WaitUntilStoppedAsync(old, dying);
            }
            else
            {
                dying = Task.Run(() => old.KillAsync(stay: true, wipe: false)); // its port is needed later; should it live on, a new epoch fences it
            }

            var (was, becomes) = (old.Is, next.Is);
            await File.WriteAllTextAsync(Path.Combine(becomes.DataDir, "promote"), was.Environment[Variables.Port]);
            next.Become(InRole(becomes, was));
            AskToPromote(next);
            old.Become(InRole(was, becomes));
            lock (_places)
            {
                _processes = [.. _processes.Select(p => p == old ? next : p)];
                _replicas = [.. _replicas.Select(r => r == next ? old : r)];
            }

            Change(_spec with { Primary = next.Is.Name, Replicas = [.. _spec.Replicas.Select(r => r.Name == next.Is.Name ? r with { Name = old.Is.Name } : r)] });
            await WaitUntilPrimaryAsync(next);
            double took = Stopwatch.GetElapsedTime(began).TotalSeconds;
            await dying;
            await old.StartAsync();
            return string.Create(null, $"{next.Is.Name} is the primary after {took:0.00} s; {old.Is.Name} is a replica now");
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Ends the following of an archive: the compute becomes the primary, with all that is here.</summary>
    /// <exception cref="CliException">It follows none, or did not become ready in time; then it goes on becoming it.</exception>
    public async Task<string> PromoteAsync()
    {
        await _changing.WaitAsync(_stop.Token);
        try
        {
            if (_spec.Follows is not { } followed)
            {
                throw new CliException($"{_spec.Name} follows no archive: it has a primary.", CliException.WrongUsage);
            }

            // First for ever: whatever dies from here on starts again as the primary, and never takes up log of the other one behind its own.
            long began = Stopwatch.GetTimestamp();
            var compute = _processes[^1];
            Change(_spec with { Follows = null });
            compute.Become(compute.Is with
            {
                Role = ProcessRoles.Primary,
                Environment = new Dictionary<string, string>(compute.Is.Environment) { [Variables.Role] = "primary", [Variables.Follow] = "" },
            });
            File.Delete(Path.Combine(compute.Is.DataDir, "promote"));
            AskToPromote(compute);
            await WaitUntilPrimaryAsync(compute);
            return string.Create(null, $"{_spec.Name} is promoted after {Stopwatch.GetElapsedTime(began).TotalSeconds:0.00} s, and no longer follows {followed.Place}");
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>A process with another one's role and port.</summary>
    private static ManagedProcess.Definition InRole(ManagedProcess.Definition process, ManagedProcess.Definition other) => process with
    {
        Role = other.Role,
        Environment = new Dictionary<string, string>(process.Environment) { [Variables.Role] = other.Role, [Variables.Port] = other.Environment[Variables.Port] },
    };

    private static bool Follows(ManagedProcess replica) => replica.Is.AsOf is null;

    private async Task<ManagedProcess?> ChooseAsync(string? to)
    {
        if (to is not null)
        {
            var named = _replicas.FirstOrDefault(r => r.Is.Name == to && Follows(r))
                ?? throw new CliException($"There is no replica '{to}' that follows the primary; ./redoubt replica list lists them.", CliException.WrongUsage);
            return await named.IsKeptAliveAsync() ? named : throw new CliException($"{to} is {named.State}, so the primary stays; start it with ./redoubt drill start {to}.");
        }

        var seen = await Task.WhenAll(_replicas.Where(Follows).Select(async r => (Replica: r, Runs: await r.IsKeptAliveAsync(), Report: await ReportAsync(r))));
        var reports = seen.ToDictionary(s => s.Replica, s => s.Report);
        return ReplicaChoice.ForPromotion(seen.Where(s => s.Runs).Select(s => s.Replica), r => new ReplicaCandidate(reports[r]));
    }

    /// <summary>A primary that is well goes only for a replica that answers.</summary>
    private async Task RequireReadyAsync(ManagedProcess replica)
    {
        for (long began = Environment.TickCount64; await _status.SaysAsync(replica) is not (ProcessRoles.Replica, ProcessStates.Ready); await Task.Delay(LookPause, _stop.Token))
        {
            if (Environment.TickCount64 - began > AnswerPatience.TotalMilliseconds)
            {
                throw new CliException($"{replica.Is.Name} does not answer, so the primary stays; see ./redoubt status and {_paths.LogOf(replica.Is.Name)}.");
            }
        }
    }

    private async Task<ComputeReport?> ReportAsync(ManagedProcess replica)
    {
        try
        {
            return await _status.AskComputeAsync(replica).WaitAsync(ChoicePatience);
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    /// <summary>What two servers would have to write when they stop, clients would wait for.</summary>
    private async Task WritePagesAsync(ManagedProcess primary, ManagedProcess replica)
    {
        static string Address(ManagedProcess process) => LocalDatabase.ConnectionString(int.Parse(process.Is.Environment[Variables.Port], CultureInfo.InvariantCulture));
        try
        {
            await Checkpoints.WriteAsync(Address(primary), Address(replica), _stop.Token).WaitAsync(WritePatience);
        }
        catch (Exception e) when (e is NpgsqlException or TimeoutException)
        {
            // Then it takes longer.
        }
    }

    private static void AskToPromote(ManagedProcess process)
    {
        if (process.Pid is { } pid)
        {
            _ = ProcessTree.Signal(pid, PromoteSignal);
        }
    }

    /// <summary>Waits until PostgreSQL has ended, and nothing more is written; the rest of the process's end takes as long again.</summary>
    private async Task WaitUntilStoppedAsync(ManagedProcess process, Task ended)
    {
        while (!ended.IsCompleted && await _status.SaysAsync(process) is not (_, ProcessStates.Stopped))
        {
            await Task.WhenAny(ended, Task.Delay(LookPause, _stop.Token));
        }
    }

    private async Task WaitUntilPrimaryAsync(ManagedProcess process)
    {
        for (long began = Environment.TickCount64; Environment.TickCount64 - began < AnswerPatience.TotalMilliseconds; await Task.Delay(LookPause, _stop.Token))
        {
            switch (await _status.SaysAsync(process))
            {
                case (ProcessRoles.Primary, ProcessStates.Ready or ProcessStates.Sleeping):
                    return;
                case (ProcessRoles.Replica, _):
                    AskToPromote(process); // it was being started as one when it was asked, and without a primary it may not be ready as one for long
                    break;
                case null when process.Failure is { } failure:
                    throw new CliException($"{process.Is.Name} cannot start as the primary: {failure.TrimEnd('.')}; see {_paths.LogOf(process.Is.Name)}.");
            }
        }

        throw new CliException($"{process.Is.Name} is not ready as the primary yet; see ./redoubt status and {_paths.LogOf(process.Is.Name)}.");
    }
}
