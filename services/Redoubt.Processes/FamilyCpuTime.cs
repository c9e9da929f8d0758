using System.Globalization;

namespace Redoubt.Processes;

/// <summary>The CPU time of a process and its children, running or exited, from <c>/proc/PID/stat</c> (proc_pid_stat(5)).</summary>
internal static class FamilyCpuTime
{
    /// <summary>USER_HZ is 100 on x86-64 and arm64.</summary>
    private const int MsPerTick = 10;

    private const int Attempts = 3;

    /// <summary>In milliseconds, for a process with one thread. Null when it is gone, or the kernel does not list children.</summary>
    public static long? Read(int pid)
    {
        string parent = pid.ToString(CultureInfo.InvariantCulture);
        Dictionary<string, long> children = [];
        for (int attempt = 0; attempt <= Attempts; attempt++)
        {
            // A child's time moves to its parent when it is reaped. Around the listing, that would count it twice or not at all.
            var before = Ticks(parent);
            string[]? living = TextFile.TryRead($"/proc/{parent}/task/{parent}/children")
                ?.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
            if (living is null || Ticks(parent) is not { } after)
            {
                return null;
            }

            bool isWhole = before?.Reaped == after.Reaped;
            foreach (string child in living.Where(child => !children.ContainsKey(child)))
            {
                var ticks = Ticks(child);
                children[child] = (ticks?.Own + ticks?.Reaped) ?? 0;

                // One that is new in a later attempt has hardly run.
                isWhole &= ticks is not null || attempt > 0;
            }

            if (isWhole)
            {
                return MsPerTick * (after.Own + after.Reaped + living.Sum(child => children[child]));
            }
        }

        return null;
    }

    private static (long Own, long Reaped)? Ticks(string pid)
    {
        if (TextFile.TryRead($"/proc/{pid}/stat") is not { Length: > 0 } text)
        {
            return null;
        }

        // utime, stime, cutime and cstime are the fields 14 to 17. The second is the name, which may hold anything.
        string[] fields = text[(text.LastIndexOf(')') + 2)..].Split(' ', 16);
        long[] ticks = Array.ConvertAll(fields[11..15], field => long.Parse(field, CultureInfo.InvariantCulture));
        return (ticks[0] + ticks[1], ticks[2] + ticks[3]);
    }
}
