using System.Globalization;

namespace Redoubt.Shared;

/// <summary>
/// Bills the CPU time of this process's descendants to the accounts that started them. It samples <c>/proc</c>. What a process uses after
/// its last sample, or without ever being seen, reaches its parent's count of reaped children and is billed from there.
/// </summary>
/// <param name="marks">Entries of the environment, as <c>NAME=value</c>, of which one tells a daemon of this suite from a stranger.</param>
internal sealed class ProcessMeter(IReadOnlyList<string> marks)
{
    private readonly Dictionary<int, Tracked> _tracked = [];
    private readonly HashSet<int> _strangers = [];
    private readonly Tracked _self = new(Environment.ProcessId, owner: null);

    /// <summary>Bills what has been used since the last sample.</summary>
    /// <returns>The seconds that belong to no running test.</returns>
    public double Sample()
    {
        var claims = ThreadMeter.Forked.ToArray();
        var live = ReadProcesses();
        foreach (var process in live.Values.OrderBy(p => p.StartTicks).ThenBy(p => p.Id))
        {
            Adopt(process);
        }

        foreach (var ended in _tracked.Values.Where(t => !live.ContainsKey(t.Id)).ToList())
        {
            Reaper(ended, live)?.Prepaid += ended.Own + ended.Reaped + ended.Prepaid;
        }

        foreach (int id in _tracked.Keys.Where(id => !live.ContainsKey(id)).ToList())
        {
            _tracked.Remove(id);
        }

        double unowned = _tracked.Values.Sum(t => Bill(t.Owner, t.TakeOwn(live[t.Id]) + t.TakeReaped(live[t.Id])));
        var reaped = claims.Where(claim => !live.ContainsKey(claim.Key)).ToList();
        double rest = live.TryGetValue(_self.Id, out var self) ? _self.TakeReaped(self) : 0;
        foreach (var (id, owner) in reaped)
        {
            ThreadMeter.Forked.TryRemove(id, out _);
            unowned += Bill(owner, rest / reaped.Count);
        }

        return unowned + (reaped.Count == 0 ? rest : 0);
    }

    private static double Bill(CpuAccount? owner, double seconds)
    {
        if (owner is not { IsClosed: false })
        {
            return seconds;
        }

        owner.AddOwn(seconds);
        return 0;
    }

    private static string[] Arguments(int process) =>
        ProcFiles.Read($"/proc/{process}/cmdline").Split('\0', StringSplitOptions.RemoveEmptyEntries);

    private Dictionary<int, Usage> ReadProcesses()
    {
        var all = Directory.EnumerateDirectories("/proc")
            .Select(folder => int.TryParse(Path.GetFileName(folder), out int id) ? id : 0).Where(id => id > 0).ToHashSet();
        _strangers.IntersectWith(all);
        return all.Except(_strangers).Select(Usage.Read).OfType<Usage>().ToDictionary(process => process.Id);
    }

    private void Adopt(Usage process)
    {
        if (process.Id == _self.Id)
        {
            return;
        }

        if (!_tracked.TryGetValue(process.Id, out var tracked))
        {
            CpuAccount? owner;
            if (process.Parent == _self.Id)
            {
                ThreadMeter.BillAll();
                owner = ThreadMeter.Forked.GetOrAdd(process.Id, (CpuAccount?)null);
            }
            else if (_tracked.TryGetValue(process.Parent, out var parent))
            {
                owner = parent.Owner;
            }
            else if (process.Id != Usage.Read(_self.Id)?.Parent
                && ProcFiles.Read($"/proc/{process.Id}/environ").Split('\0').Intersect(marks).Any())
            {
                owner = OwnerOfDaemon(process.Id);
            }
            else
            {
                _strangers.Add(process.Id);
                return;
            }

            _tracked[process.Id] = tracked = new Tracked(process.Id, owner);
        }

        tracked.Parent = process.Parent;
    }

    /// <summary>
    /// A daemon's parent has ended before any sample. Its last argument, such as the folder of <c>supervise</c>, is also an argument of the
    /// command that started it and still waits for it.
    /// </summary>
    private CpuAccount? OwnerOfDaemon(int daemon) => Arguments(daemon) is [.., ['/', ..] folder]
        ? _tracked.Values.FirstOrDefault(t => t.Owner is { IsClosed: false } && Arguments(t.Id).Contains(folder))?.Owner
        : null;

    /// <summary>The nearest ancestor that is still there.</summary>
    private Tracked? Reaper(Tracked ended, Dictionary<int, Usage> live) =>
        ended.Parent == _self.Id ? _self
        : !_tracked.TryGetValue(ended.Parent, out var parent) ? null
        : live.ContainsKey(parent.Id) ? parent
        : Reaper(parent, live);

    /// <summary>Fields of <c>/proc/PID/stat</c>; times are in seconds.</summary>
    private sealed record Usage(int Id, int Parent, long StartTicks, double Own, double Reaped)
    {
        private const double TicksPerSecond = 100;

        public static Usage? Read(int id)
        {
            string line = ProcFiles.Read($"/proc/{id}/stat");
            string[] fields = line[(line.LastIndexOf(')') + 1)..].Split(' ', 22);
            long Field(int number) => long.Parse(fields[number - 2], CultureInfo.InvariantCulture);
            return line.Length == 0
                ? null
                : new(id, (int)Field(4), Field(22), (Field(14) + Field(15)) / TicksPerSecond, (Field(16) + Field(17)) / TicksPerSecond);
        }
    }

    /// <summary>A process, and how much of its counters has been billed.</summary>
    private sealed class Tracked(int id, CpuAccount? owner)
    {
        public int Id => id;

        public CpuAccount? Owner => owner;

        public int Parent { get; set; }

        public double Own { get; private set; }

        public double Reaped { get; private set; }

        /// <summary>What its ended children were billed while they ran. It arrives a second time in its count of reaped children.</summary>
        public double Prepaid { get; set; }

        public double TakeOwn(Usage now)
        {
            double more = Math.Max(0, now.Own - Own);
            Own = now.Own;
            return more;
        }

        public double TakeReaped(Usage now)
        {
            double more = Math.Max(0, now.Reaped - Reaped), paid = Math.Min(more, Prepaid);
            (Reaped, Prepaid) = (now.Reaped, Prepaid - paid);
            return more - paid;
        }
    }
}
