using System.Runtime.InteropServices;

namespace Redoubt.Kubectl.Tools;

/// <summary>Turns SIGINT, SIGTERM and SIGHUP into a cancellation, so that child processes and temporary files are cleaned up.</summary>
internal sealed class Signals : IDisposable
{
    private readonly CancellationTokenSource _source = new();
    private readonly PosixSignalRegistration[] _registrations;

    public Signals() => _registrations = [On(PosixSignal.SIGHUP, 1), On(PosixSignal.SIGINT, 2), On(PosixSignal.SIGTERM, 15)];

    public CancellationToken Token => _source.Token;

    /// <summary>128 plus the number of the signal, as a shell reports it.</summary>
    public int ExitCode { get; private set; }

    /// <summary>Set while a child has the terminal: Ctrl-C is then the child's, as psql cancels a query with it and goes on.</summary>
    public bool IgnoresInterrupt { get; set; }

    public void Dispose()
    {
        foreach (var registration in _registrations)
        {
            registration.Dispose();
        }

        _source.Dispose();
    }

    private PosixSignalRegistration On(PosixSignal signal, int number) => PosixSignalRegistration.Create(signal, context =>
    {
        // A second signal ends the program at once.
        context.Cancel = !_source.IsCancellationRequested;
        if (signal != PosixSignal.SIGINT || !IgnoresInterrupt)
        {
            ExitCode = 128 + number;
            _source.Cancel();
        }
    });
}
