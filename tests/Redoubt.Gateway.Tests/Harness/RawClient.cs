using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Harness;

/// <summary>A client on loopback that sends exactly the bytes that a test gives it.</summary>
internal sealed class RawClient : IDisposable
{
    private RawClient(Socket socket) => (Socket, Stream) = (socket, new NetworkStream(socket, ownsSocket: true));

    public Socket Socket { get; }

    public Stream Stream { get; private set; }

    public X509Certificate? Certificate => (Stream as SslStream)?.RemoteCertificate;

    /// <summary>The messages of the last login, up to ReadyForQuery or an error.</summary>
    public List<Message> Greeting { get; } = [];

    /// <summary>The body of BackendKeyData.</summary>
    public byte[] Key => Greeting.Single(message => message.Type == 'K').Body.ToArray();

    /// <param name="port">On 127.0.0.1.</param>
    /// <param name="from">The client's own loopback address.</param>
    public static async Task<RawClient> ConnectAsync(int port, string from = "127.0.0.1")
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Bind(new IPEndPoint(IPAddress.Parse(from), 0));
        await socket.ConnectAsync(IPAddress.Loopback, port);
        return new RawClient(socket);
    }

    /// <summary>A startup packet for the database <c>postgres</c>, with further names and values in turn.</summary>
    public static byte[] Startup(string user, int protocol = RequestCodes.Protocol30, params string[] parameters) => parameters
        .Aggregate(new MessageBuilder().Int32(protocol).Text("user").Text(user).Text("database").Text("postgres"),
            (p, text) => p.Text(text))
        .Byte('\0').ToArray();

    /// <summary>The SQLSTATE of the first error among messages; null without one.</summary>
    public static string? ErrorOf(IEnumerable<Message> messages) =>
        messages.Where(message => message.Type == 'E').Select(message => ErrorResponse.Field(message.Body, 'C')).FirstOrDefault();

    public async Task SendAsync(params byte[][] messages) => await Stream.WriteAsync(messages.SelectMany(bytes => bytes).ToArray());

    /// <summary>Sends an SSLRequest or a GSSENCRequest, and returns the answer.</summary>
    public async Task<char> RequestAsync(int code)
    {
        await SendAsync(new MessageBuilder().Int32(code).ToArray());
        return (char)(await ReadAsync(1))![0];
    }

    /// <summary>Makes a TLS handshake, without an SSLRequest if it is <paramref name="direct"/>.</summary>
    public async Task StartTlsAsync(string serverName = "", bool direct = false, bool alpn = true, SslProtocols only = default)
    {
        Assert.True(direct || await RequestAsync(RequestCodes.Ssl) == 'S');
        var tls = new SslStream(Stream);
        Stream = tls;
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = serverName,
            EnabledSslProtocols = only,
            ApplicationProtocols = alpn ? [Connections.Alpn] : null,
            RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
        });
    }

    /// <summary>The next message; null at the end of the connection.</summary>
    public async Task<Message?> ReadAsync() =>
        await ReadAsync(Message.HeaderLength) is { } header
        && await ReadAsync(BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1)) - sizeof(int)) is { } body
            ? new Message([.. header, .. body])
            : null;

    /// <summary>The messages up to ReadyForQuery or the end of the connection.</summary>
    public async Task<List<Message>> ReadUntilReadyAsync()
    {
        List<Message> messages = [];
        while (messages is not [.., { Type: 'Z' }] && await ReadAsync() is { } message)
        {
            messages.Add(message);
        }

        return messages;
    }

    /// <summary>Runs a simple query, which must succeed, and returns the first value of its first row.</summary>
    public async Task<string?> ScalarAsync(string sql)
    {
        await SendAsync(new MessageBuilder('Q').Text(sql).ToArray());
        var messages = await ReadUntilReadyAsync();
        Assert.Null(ErrorOf(messages));
        Assert.Equal('Z', messages.LastOrDefault(new Message([0])).Type);
        return messages.Where(message => message.Type == 'D')
            .Select(row => BinaryPrimitives.ReadInt32BigEndian(row.Body[2..]) is >= 0 and var n
                ? Encoding.UTF8.GetString(row.Body.Slice(6, n))
                : null)
            .FirstOrDefault();
    }

    /// <summary>Sends a startup packet and answers requests for SCRAM without channel binding and for a cleartext password.</summary>
    /// <returns>The SQLSTATE of the refusal; null when the client is in.</returns>
    public async Task<string?> LogInAsync(byte[] startup, string password = TestDatabase.Password, string gs2Header = "n,,")
    {
        const string FirstBare = "n=,r=testnonce";
        await SendAsync(startup);
        Greeting.Clear();
        while (Greeting is not [.., { Type: 'Z' or 'E' }])
        {
            var message = await ReadAsync() ?? throw new IOException("The connection ended without an error message.");
            Greeting.Add(message);
            var answer = new MessageBuilder('p');
            byte[] first = Encoding.ASCII.GetBytes(gs2Header + FirstBare);
            answer = (message.Type == 'R' ? BinaryPrimitives.ReadInt32BigEndian(message.Body) : -1) switch
            {
                AuthenticationCodes.Password => answer.Text(password),
                AuthenticationCodes.Sasl => answer.Text("SCRAM-SHA-256").Int32(first.Length).Bytes(first),
                AuthenticationCodes.SaslContinue =>
                    answer.Bytes(Prove(password, gs2Header, FirstBare, Encoding.ASCII.GetString(message.Body[sizeof(int)..]))),
                _ => null,
            };
            await (answer is null ? Task.CompletedTask : SendAsync(answer.ToArray()));
        }

        return ErrorOf(Greeting);
    }

    public void Dispose() => Stream.Dispose();

    private static byte[] Prove(string password, string gs2Header, string firstBare, string serverFirst)
    {
        string[] fields = [.. serverFirst.Split(',').Select(field => field[2..])];
        int iterations = int.Parse(fields[2], System.Globalization.CultureInfo.InvariantCulture);
        byte[] salted = Rfc2898DeriveBytes.Pbkdf2(password, Convert.FromBase64String(fields[1]), iterations, HashAlgorithmName.SHA256, 32);
        byte[] key = HMACSHA256.HashData(salted, "Client Key"u8);
        string final = $"c={Convert.ToBase64String(Encoding.ASCII.GetBytes(gs2Header))},r={fields[0]}";
        byte[] signature = HMACSHA256.HashData(SHA256.HashData(key), Encoding.ASCII.GetBytes($"{firstBare},{serverFirst},{final}"));
        return Encoding.ASCII.GetBytes($"{final},p={Convert.ToBase64String([.. key.Zip(signature, (a, b) => (byte)(a ^ b))])}");
    }

    private async Task<byte[]?> ReadAsync(int length)
    {
        byte[] bytes = new byte[length];
        try
        {
            await Wait.ForAsync("a message", Stream.ReadExactlyAsync(bytes).AsTask());
            return bytes;
        }
        catch (IOException)
        {
            return null;
        }
    }
}
