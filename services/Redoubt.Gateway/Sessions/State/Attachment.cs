using System.Text;
using Redoubt.Gateway.Login;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Sessions.State;

/// <summary>Opens a backend for a session that has none and is not pooled, and restores its state there. On the loop only.</summary>
/// <param name="tracker">Has the session's unnamed statement.</param>
/// <param name="held">The requests that need the backend.</param>
/// <param name="timeout">The time limit for restoring the state.</param>
internal sealed class Attachment(IMovingSession session, MessageTracker tracker, ByteQueue held, TimeSpan timeout)
{
    // The retries are limited, because the restore itself may be what crashes the backend.
    private const int MaxFailedRestores = 3;

    private Action? _stopWaiting;

    /// <summary>The new backend's parameters, which the client gets after the restore; null before a backend is open.</summary>
    public ReportedParameters? Parameters { get; private set; }

    /// <summary>Completes when the session has a backend, needs none any more, or has ended.</summary>
    /// <param name="state">See <see cref="SavedState.Value"/>.</param>
    public async Task RunAsync(byte[]? state)
    {
        int failures = 0;
        while (!session.IsEnded && !session.HasBackend && !held.IsEmpty && await OpenAsync() is { } backend)
        {
            if (!await TryRestoreAsync(backend, state) && session.Connector.Route.IsReady && ++failures == MaxFailedRestores)
            {
                session.Refuse("the server process ended while its state was restored");
            }
        }
    }

    /// <summary>Gives up the wait for a backend.</summary>
    public void StopWaiting() => _stopWaiting?.Invoke();

    private async Task<Backend?> OpenAsync()
    {
        using var waiting = new CancellationTokenSource();
        _stopWaiting = waiting.Cancel;
        try
        {
            // The login's cryptography must not hold up the loop.
            return await Task.Run(() => session.Connector.OpenAsync(waiting.Token));
        }
        catch (RefusedException e)
        {
            session.EndRefused(e.Response);
            return null;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
        finally
        {
            _stopWaiting = null;
        }
    }

    /// <returns>False if the backend was lost or is of no use, so that another may be tried.</returns>
    private async Task<bool> TryRestoreAsync(Backend backend, byte[]? state)
    {
        var route = session.Connector.Route;
        if (session.IsEnded || route.IsSuperseded(backend.Primary) || !route.IsReady)
        {
            backend.Dispose();
            return false;
        }

        var parameters = Parameters = new ReportedParameters();
        foreach (var message in backend.Greeting.Where(message => message.Type == 'S'))
        {
            parameters.Set(message.Body.ToArray());
        }

        session.Connect(backend);
        if (tracker.Ledger.Unnamed.IsUnknown)
        {
            tracker.Ledger.Unnamed.Drop();
        }

        try
        {
            byte[] unnamed = Frames.ReplacesUnnamed(held.Span) ? [] : tracker.Ledger.Unnamed.Confirmed.ToArray();
            var restore = new StateTransfer(session.ExchangeAsync).RestoreAsync(SessionState.Parse(state), unnamed);
            if (await restore.WaitAsync(timeout) is { } reason)
            {
                session.Refuse(reason);
                return true;
            }
        }
        catch (TimeoutException)
        {
            _ = backend.CancelAsync();
            session.Refuse("its state was not restored in time; a table of a prepared statement may be locked");
            return true;
        }
        catch (IOException) when (!session.HasBackend)
        {
            return false;
        }

        // A value that is not ASCII is the session's own, which is restored, and may have been reported in the server's encoding.
        foreach (byte[] body in parameters.Bodies.Where(body => Ascii.IsValid(body)))
        {
            session.Report(body);
        }

        session.NoteMoved();
        return session.HasBackend;
    }
}
