using System.Net;
using System.Net.Sockets;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Hosting;

/// <summary>Listens on the ports that serve one branch each. Thread-safe.</summary>
/// <param name="serve">Is called with each client's socket and the name of the branch that the port serves.</param>
internal sealed class BranchPorts(IPAddress address, Func<Socket, string, Task> serve, ILogger logger) : IDisposable
{
    private readonly Dictionary<(int Port, string Branch), Listener> _listeners = [];

    /// <summary>Opens the ports of these routes, and closes all others.</summary>
    /// <returns>The error of the first port that could not be opened; null if all are open.</returns>
    public string? Open(IEnumerable<BranchRoute> routes)
    {
        var wanted = routes.Where(route => route.Port is not null).Select(route => (Port: route.Port!.Value, route.Name)).ToHashSet();
        string? problem = null;
        lock (_listeners)
        {
            foreach (var closed in _listeners.Keys.Except(wanted).ToList())
            {
                _listeners[closed].Dispose();
                _listeners.Remove(closed);
            }

            foreach (var (port, branch) in wanted.Except(_listeners.Keys).ToList())
            {
                try
                {
                    var listener = _listeners[(port, branch)] = new Listener(new IPEndPoint(address, port), $"branch {branch}", logger);
                    _ = listener.RunAsync(socket => serve(socket, branch));
                }
                catch (IOException e)
                {
                    problem ??= e.Message;
                }
            }
        }

        return problem;
    }

    public void Dispose() => Open([]);
}
