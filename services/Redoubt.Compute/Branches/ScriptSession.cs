using System.Buffers.Binary;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Redoubt.Compute.Postgres;

namespace Redoubt.Compute.Branches;

/// <summary>
/// A script's session on PostgreSQL's own socket. Each statement goes by the extended protocol, so PostgreSQL refuses text that holds two,
/// however the script was split. Rows are discarded as they arrive.
/// </summary>
internal sealed class ScriptSession : IDisposable
{
    private const int ProtocolVersion = 3 << 16;
    private const int CopyChunkBytes = 64 << 10;
    private static readonly byte[] Sync = Message('S', []);
    private static readonly byte[] BindAndExecute = [.. Message('B', new byte[8]), .. Message('E', new byte[5])];
    private readonly byte[] _buffer = new byte[64 << 10];
    private readonly NetworkStream _output;
    private readonly BufferedStream _input;

    private ScriptSession(Socket socket)
    {
        _output = new NetworkStream(socket, ownsSocket: true);
        _input = new BufferedStream(_output);
    }

    /// <summary>Whether the last statement has left a transaction open.</summary>
    public bool IsInTransaction { get; private set; }

    /// <exception cref="Npgsql.PostgresException">PostgreSQL refuses.</exception>
    public static async Task<ScriptSession> OpenAsync(string path, string role, string database, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation).ConfigureAwait(false);
            var session = new ScriptSession(socket);
            string[] parameters =
            [
                "user", role, "database", database, "application_name", "redoubt script", "client_encoding", "UTF8",
                "standard_conforming_strings", "on", "options", SessionSettings.ForScript(role), "", "",
            ];
            byte[] startup = [.. new byte[8], .. Encoding.UTF8.GetBytes(string.Join('\0', parameters))];
            BinaryPrimitives.WriteInt32BigEndian(startup, startup.Length);
            BinaryPrimitives.WriteInt32BigEndian(startup.AsSpan(4), ProtocolVersion);
            await session.ExchangeAsync(startup, copyData: null, cancellation).ConfigureAwait(false);
            return session;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Runs one statement. After an exception the session is useless.</summary>
    /// <param name="sql">The statement.</param>
    /// <param name="copyData">For <c>COPY … FROM stdin</c>.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="Npgsql.PostgresException">It fails.</exception>
    public Task RunAsync(string sql, string? copyData, CancellationToken cancellation) =>
        ExchangeAsync([.. Message('P', [0, .. Encoding.UTF8.GetBytes(sql), 0, 0, 0]), .. BindAndExecute, .. Sync], copyData, cancellation);

    public Task RunAsync(string sql, CancellationToken cancellation) => RunAsync(sql, copyData: null, cancellation);

    /// <summary>An open transaction is rolled back.</summary>
    public void Dispose() => _output.Dispose();

    private static byte[] Message(char type, ReadOnlySpan<byte> body)
    {
        byte[] message = [(byte)type, 0, 0, 0, 0, .. body];
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), message.Length - 1);
        return message;
    }

    private static Npgsql.PostgresException Error(string body)
    {
        string[] fields = body.Split('\0');
        _ = int.TryParse(Field('P'), CultureInfo.InvariantCulture, out int position);
        return new Npgsql.PostgresException(Field('M'), Field('S'), Field('V'), Field('C'), position: position);

        string Field(char code) => Array.Find(fields, field => field.StartsWith(code))?[1..] ?? "";
    }

    private async Task ExchangeAsync(byte[] request, string? copyData, CancellationToken cancellation)
    {
        await _output.WriteAsync(request, cancellation).ConfigureAwait(false);
        var copying = Task.CompletedTask;
        byte[] header = new byte[5];
        while (true)
        {
            await _input.ReadExactlyAsync(header, cancellation).ConfigureAwait(false);
            int length = BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1)) - sizeof(int);
            string body = await ReadBodyAsync(length, isWanted: (char)header[0] is 'E' or 'Z', cancellation).ConfigureAwait(false);
            switch ((char)header[0])
            {
                case 'G':
                    // Not awaited: PostgreSQL may send notices or an error before it has read everything.
                    copying = SendCopyAsync(copyData, cancellation);
                    break;
                case 'E':
                    throw Error(body);
                case 'Z':
                    await copying.ConfigureAwait(false);
                    IsInTransaction = body == "T";
                    return;
            }
        }
    }

    /// <returns>As much of its beginning as fits the buffer, if it is wanted.</returns>
    private async Task<string> ReadBodyAsync(int length, bool isWanted, CancellationToken cancellation)
    {
        string? text = null;
        for (int count; length > 0; length -= count)
        {
            count = Math.Min(length, _buffer.Length);
            await _input.ReadExactlyAsync(_buffer.AsMemory(0, count), cancellation).ConfigureAwait(false);
            text ??= isWanted ? Encoding.UTF8.GetString(_buffer, 0, count) : "";
        }

        return text ?? "";
    }

    private async Task SendCopyAsync(string? data, CancellationToken cancellation)
    {
        foreach (byte[] chunk in Encoding.UTF8.GetBytes(data ?? "").Chunk(CopyChunkBytes))
        {
            await _output.WriteAsync(Message('d', chunk), cancellation).ConfigureAwait(false);
        }

        // PostgreSQL has ignored the first Sync, because it came during the copy.
        byte[] end = [.. data is null ? Message('f', "the script has no data for it\0"u8) : Message('c', []), .. Sync];
        await _output.WriteAsync(end, cancellation).ConfigureAwait(false);
    }
}
