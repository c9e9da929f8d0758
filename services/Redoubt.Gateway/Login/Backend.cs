using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Routing;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Login;

/// <summary>A connection to PostgreSQL that has logged in; its first ReadyForQuery has been read.</summary>
internal sealed class Backend(Connection connection, Primary primary, CancelKey key, List<Message> greeting) : IDisposable
{
    /// <summary>The type of the messages in which pgshim reports a pooled session's state.</summary>
    public const char ReportType = 'y';

    /// <summary>The empty section with which the first report begins, since release 0.4.0.</summary>
    public const byte VersionSection = (byte)'V';

    public Connection Connection => connection;

    /// <summary>The server that the backend runs on; see <see cref="Route.IsSuperseded"/>.</summary>
    public Primary Primary => primary;

    public int ProcessId => key.ProcessId;

    /// <summary>The ParameterStatus and NoticeResponse messages of its login, in order. The owner may clear the list.</summary>
    public List<Message> Greeting => greeting;

    /// <summary>The body of pgshim's first report; null unless the backend is pooled.</summary>
    public byte[]? Report { get; init; }

    /// <summary>The facts that admitted a pooled backend's login: the encryption, the role's verifier and its pg_hba.conf rules.</summary>
    public string Admission { get; init; } = "";

    /// <summary>Asks PostgreSQL to cancel its statement, and waits until PostgreSQL has taken the request. Never throws.</summary>
    public Task CancelAsync() => key.SendAsync(primary.EndPoint, RequestCodes.Cancel, connection.Tls is not null);

    public void Dispose() => connection.Dispose();
}
