using System.Runtime.InteropServices;
using Redoubt.Processes;

namespace Redoubt.Hosting;

/// <summary>The entry point of a service that runs until SIGTERM or SIGINT, and has nothing to reload.</summary>
public static class ServiceProgram
{
    /// <param name="run">Runs the service until the token is cancelled.</param>
    /// <returns>The exit status: 2 for a wrong setting, 1 for a file or port that cannot be used.</returns>
    public static async Task<int> RunAsync(string name, string[] args, Func<Settings, CancellationToken, Task> run)
    {
        EarlyTermination.Install();
        LastResort.Install(name);
        Descriptors.RaiseLimit();
        using var stop = new CancellationTokenSource();
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, context => context.Cancel = true);
        try
        {
            await run(new Settings(args, Environment.GetEnvironmentVariable), stop.Token).ConfigureAwait(false);
            return 0;
        }
        catch (Exception e) when (e is ConfigurationException or IOException)
        {
            ClosingWords.Say(name, e.Message);
            return e is ConfigurationException ? 2 : 1;
        }

        void Stop(PosixSignalContext context)
        {
            context.Cancel = true;
            _ = stop.CancelAsync();
        }
    }
}
