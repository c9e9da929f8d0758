using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Local.Branches;
using Redoubt.Local.Children;

namespace Redoubt.Local.Supervision;

/// <content>A storage process gives its place to a new one at another address, with another folder (docs/decisions/0115).</content>
internal sealed partial class Supervisor
{
    private static readonly TimeSpan AskAgain = TimeSpan.FromMilliseconds(300);
    private readonly SemaphoreSlim _replacing = new(1);
    private volatile ManagedProcess? _successor;

    /// <summary>Starts a new process for a copy, waits until it has copied everything while the old one serves, and lets it take over.</summary>
    /// <param name="target">storage-N.</param>
    /// <exception cref="CliException">No such process, another one is being replaced, or the new one fails: then nothing has changed.</exception>
    public async Task<string> ReplaceAsync(string target)
    {
        var old = Only(Find(target), ProcessRoles.Storage, "replace");
        if (_spec.Copies == 1)
        {
            throw new CliException("The only copy cannot be replaced: there is no peer to copy from; take a snapshot and restore it.");
        }

        if (!await _replacing.WaitAsync(0))
        {
            throw new CliException("Another storage process is being replaced; wait until that is done.");
        }

        try
        {
            foreach (var other in StorageProcesses().Copies.Where(p => p != old && Directory.Exists(_paths.Branches)))
            {
                await BranchRepair.WaitAsync(other, _status, _stop.Token);
            }

            var next = Successor(old.Is);
            Directory.CreateDirectory(next.DataDir);
            Folders.Empty(next.DataDir);
            var log = new LogFile(_paths.LogOf(Path.GetFileName(next.DataDir)));
            _logs.Add(log);

            // First what is begun: who dies in the middle gives the place to the process that the cluster is made of then.
            Change(_spec with { Replacing = target });
            var successor = _successor = new ManagedProcess(next, _spawner, log);
            await successor.StartAsync();
            await AwaitMemberAsync(successor);

            Change(_spec with { Folders = new Dictionary<string, string>(_spec.Folders ?? new Dictionary<string, string>()) { [target] = Path.GetFileName(next.DataDir) } });
            lock (_places)
            {
                _processes = [.. _processes.Select(p => p == old ? successor : p)];
            }

            _successor = null;
            foreach (var process in ProcessesAndReplicas())
            {
                process.Become(process.Is with
                {
                    Environment = new Dictionary<string, string>(process.Is.Environment) { [Variables.Segments] = next.Environment[Variables.Segments] },
                });
            }

            // A sleeping agent learns of the new address only when it wakes, from the copies that it knows.
            await WakeAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Branches.Computes.MoveAsync(next.Environment[Variables.Segments]);
            await Streams.FollowClusterAsync();
            try
            {
                await BranchRepair.WaitAsync(successor, _status, _stop.Token);
            }
            finally
            {
                await old.StopAsync(StoragePatience);
            }

            await SettleAsync(successor);
            return $"{target} is a new process at {next.Endpoint} now, with its disk in {next.DataDir}; the old one has ended and its disk is empty";
        }
        finally
        {
            if (_successor is { } failed)
            {
                // In this order: the issuer takes the disk of a process that it is not told of for lost.
                await failed.StopAsync(StoragePatience);
                _successor = null;
            }

            _ = SettleAsync();
        }
    }

    /// <summary>Ends what a replacement began that was given up, or whose supervisor died; nothing else is replaced before.</summary>
    private async Task SettleAsync()
    {
        string said = "";
        try
        {
            while (_spec.Replacing is { } name && !_stop.IsCancellationRequested)
            {
                var holder = _processes.Single(p => p.Is.Name == name);
                try
                {
                    await SettleAsync(holder);
                }
                catch (Exception e) when (e is CliException or IOException or UnauthorizedAccessException or OperationCanceledException)
                {
                    if (e.Message != said)
                    {
                        holder.Note($"it is not a member yet: {said = e.Message}");
                    }

                    await Task.Delay(AskAgain, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }
        finally
        {
            _replacing.Release();
        }
    }

    /// <summary>The copy's other disks go once the process that the cluster is made of is the member.</summary>
    private async Task SettleAsync(ManagedProcess holder)
    {
        await AwaitMemberAsync(holder);
        await BranchRepair.WaitAsync(holder, _status, _stop.Token);
        foreach (string folder in Directory.GetDirectories(Path.GetDirectoryName(holder.Is.DataDir)!)
            .Where(f => f != holder.Is.DataDir && Path.GetFileName(f).Split('.')[0] == holder.Is.Name))
        {
            Folders.Empty(folder);
        }

        Change(_spec with { Replacing = null });
    }

    private static ManagedProcess.Definition Successor(ManagedProcess.Definition old)
    {
        int[] ports = FreePorts.Take(2);
        string listen = $"127.0.0.1:{ports[0]}", http = $"127.0.0.1:{ports[1]}", endpoint = $"{new Uri(old.Endpoint!).Scheme}://{listen}";
        string[] parts = Path.GetFileName(old.DataDir).Split('.');
        string folder = Path.Combine(Path.GetDirectoryName(old.DataDir)!, $"{parts[0]}.{(parts.Length > 1 ? int.Parse(parts[1], System.Globalization.CultureInfo.InvariantCulture) : 0) + 1}");
        return old with
        {
            DataDir = folder,
            Http = http,
            Endpoint = endpoint,
            Environment = new Dictionary<string, string>(old.Environment)
            {
                [Variables.DataDir] = folder,
                [Variables.HttpListen] = http,
                [Variables.Listen] = listen,
                [Variables.Segments] = old.Environment[Variables.Segments].Replace($"{old.Name}={old.Endpoint}", $"{old.Name}={endpoint}", StringComparison.Ordinal),
            },
        };
    }

    private (IReadOnlyList<ManagedProcess> Copies, ManagedProcess? Successor) StorageProcesses()
    {
        // In this order: a successor is among the processes before it stops being one.
        var successor = _successor;
        return (_processes.FindAll(p => p.Is.Role == ProcessRoles.Storage), successor);
    }

    private async Task AwaitMemberAsync(ManagedProcess process)
    {
        try
        {
            while (!await _issuer.IsMemberAsync(process, _stop.Token))
            {
                if (process.Failure is { } failure)
                {
                    throw new CliException($"The new {process.Is.Name} cannot start: {failure.TrimEnd('.')}; see {_paths.LogOf(Path.GetFileName(process.Is.DataDir))}");
                }

                await Task.Delay(AskAgain, _stop.Token);
            }
        }
        catch (OperationCanceledException)
        {
            throw new CliException($"The cluster stops, and {process.Is.Name} stays as it was.");
        }
    }
}
