using Redoubt.Processes;

namespace Redoubt.Compute.Life;

/// <summary>Releases the agent's unused heap memory once no WAL is being written, which a collection would delay.</summary>
internal static class QuietMemory
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    public static async Task RunAsync(AgentStatus status, CancellationToken stop)
    {
        var memory = new MemoryRelease();
        while (true)
        {
            ulong? before = status.Writer?.Vdl;
            await Cadence.WaitAsync(Period, stop).ConfigureAwait(false);
            if (before is not null && before == status.Writer?.Vdl)
            {
                memory.RunIfQuiet();
            }
        }
    }
}
