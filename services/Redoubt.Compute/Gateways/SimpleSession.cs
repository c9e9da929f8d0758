using System.Net.Sockets;
using System.Text;
using Redoubt.Compute.Postgres;
using Redoubt.Postgres.Wire;
using static Redoubt.Compute.Postgres.FrontendProtocol;
using static Redoubt.Postgres.Wire.FrontendMessages;

namespace Redoubt.Compute.Gateways;

/// <summary>A session on PostgreSQL's own socket that speaks the simple query protocol, the only one that a WAL sender accepts.</summary>
internal sealed class SimpleSession(NetworkStream stream) : IDisposable
{
    private static readonly byte[] Terminate = Frame('X', []);
    private readonly BufferedStream _input = new(stream);

    /// <summary>The encoding in which column values are decoded.</summary>
    public Encoding TextEncoding { get; set; } = Encoding.UTF8;

    /// <summary>Logs in, with the agent's <see cref="SessionSettings"/>. Text is not converted.</summary>
    public static Task<SimpleSession> OpenAsync(ServerFiles files, AgentLogin login, bool isWalSender, CancellationToken cancellation)
    {
        return isWalSender ? Open() : files.OwnSessions.CountAsync(Open);

        Task<SimpleSession> Open()
        {
            string role = login.Role, database = login.Database;
            return ConnectAsync(files.ServerSocket, async stream =>
            {
                var session = new SimpleSession(stream);
                byte[] startup = Startup(
                    "user", role, "database", database, "replication", isWalSender ? "database" : "off",
                    "application_name", AgentLogin.ApplicationName, "client_encoding", "SQL_ASCII", "jit", "off",
                    "options", SessionSettings.ForConnection(role));
                await session.ExchangeAsync(startup, cancellation).ConfigureAwait(false);
                return session;
            }, cancellation);
        }
    }

    /// <summary>The rows of each statement that returns any, as text. After an exception the session is useless.</summary>
    public Task<List<List<string?[]>>> QueryAsync(string sql, CancellationToken cancellation) => ExchangeAsync(Query(sql), cancellation);

    public void Dispose()
    {
        stream.Socket.Blocking = false;
        stream.Socket.Send(Terminate, SocketFlags.None, out _);
        _input.Dispose();
    }

    private async Task<List<List<string?[]>>> ExchangeAsync(byte[] message, CancellationToken cancellation)
    {
        await stream.WriteAsync(message, cancellation).ConfigureAwait(false);
        var results = new List<List<string?[]>>();
        while (true)
        {
            var (type, body) = await ReadAsync(_input, cancellation).ConfigureAwait(false);
            switch (type)
            {
                case 'T':
                    results.Add([]);
                    break;
                case 'D':
                    results[^1].Add(DataRow.Read(body, TextEncoding));
                    break;
                case 'E':
                    throw Error(body);
                case 'Z':
                    return results;
            }
        }
    }
}
