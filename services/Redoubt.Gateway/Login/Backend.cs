using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Login;

/// <summary>A connection to PostgreSQL that has logged in; its first ReadyForQuery has been read.</summary>
internal sealed class Backend(Connection connection, Primary primary, CancelKey key, List<Message> greeting) : IDisposable
{
    public Connection Connection => connection;

    /// <summary>Where it runs; see <see cref="Route.IsSuperseded"/>.</summary>
    public Primary Primary => primary;

    public int ProcessId => key.ProcessId;

    /// <summary>The ParameterStatus and NoticeResponse messages of its login, in order. The owner may clear the list.</summary>
    public List<Message> Greeting => greeting;

    /// <summary>Asks PostgreSQL to cancel its statement, and waits until PostgreSQL has taken the request. Never throws.</summary>
    public Task CancelAsync() => key.SendAsync(primary.EndPoint, RequestCodes.Cancel, connection.Tls is not null);

    public void Dispose() => connection.Dispose();
}
