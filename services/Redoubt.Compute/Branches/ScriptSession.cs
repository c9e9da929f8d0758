using System.Buffers.Binary;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Redoubt.Compute.Postgres;
using Redoubt.Postgres.Wire;
using static Redoubt.Compute.Postgres.FrontendProtocol;
using static Redoubt.Postgres.Wire.FrontendMessages;

namespace Redoubt.Compute.Branches;

/// <summary>
/// A script's session on PostgreSQL's own socket. Each statement goes by the extended protocol, so PostgreSQL refuses text that holds two,
/// however the script was split. Rows are discarded as they arrive.
/// </summary>
internal sealed class ScriptSession(NetworkStream output) : IDisposable
{
    private const int CopyChunkBytes = 64 << 10;
    private static readonly byte[] Sync = Frame('S', []);
    private static readonly byte[] BindAndExecute = [.. Frame('B', new byte[8]), .. Frame('E', new byte[5])];
    private readonly byte[] _buffer = new byte[64 << 10];
    private readonly BufferedStream _input = new(output);

    /// <summary>Whether the last statement has left a transaction open.</summary>
    public bool IsInTransaction { get; private set; }

    public static Task<ScriptSession> OpenAsync(string path, string role, string database, CancellationToken cancellation) =>
        ConnectAsync(path, async stream =>
        {
            var session = new ScriptSession(stream);
            byte[] startup = Startup(
                "user", role, "database", database, "application_name", "redoubt script", "client_encoding", "UTF8",
                "standard_conforming_strings", "on", "options", SessionSettings.ForScript(role));
            await session.ExchangeAsync(startup, copyData: null, cancellation).ConfigureAwait(false);
            return session;
        }, cancellation);

    /// <summary>Runs one statement. After an exception the session is useless.</summary>
    /// <param name="copyData">For <c>COPY … FROM stdin</c>.</param>
    public Task RunAsync(string sql, string? copyData, CancellationToken cancellation) =>
        ExchangeAsync([.. Frame('P', [0, .. Encoding.UTF8.GetBytes(sql), 0, 0, 0]), .. BindAndExecute, .. Sync], copyData, cancellation);

    public Task RunAsync(string sql, CancellationToken cancellation) => RunAsync(sql, copyData: null, cancellation);

    /// <summary>An open transaction is rolled back.</summary>
    public void Dispose() => output.Dispose();

    private async Task ExchangeAsync(byte[] request, string? copyData, CancellationToken cancellation)
    {
        await output.WriteAsync(request, cancellation).ConfigureAwait(false);
        var copying = Task.CompletedTask;
        byte[] header = new byte[5];
        while (true)
        {
            await _input.ReadExactlyAsync(header, cancellation).ConfigureAwait(false);
            int length = BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1)) - sizeof(int);
            byte[] body = await ReadBodyAsync(length, isWanted: (char)header[0] is 'E' or 'Z', cancellation).ConfigureAwait(false);
            switch ((char)header[0])
            {
                case 'G':
                    // The copy is not awaited here, because PostgreSQL may send notices or an error before it has read all the data.
                    copying = SendCopyAsync(copyData, cancellation);
                    break;
                case 'E':
                    string? field = ErrorResponse.Field(body, 'P');
                    throw Error(body, int.TryParse(field, CultureInfo.InvariantCulture, out int position) ? position : 0);
                case 'Z':
                    await copying.ConfigureAwait(false);
                    IsInTransaction = body is [(byte)'T', ..];
                    return;
            }
        }
    }

    /// <returns>If wanted, as much of the body as fits the buffer. An added zero byte ends a field that was cut off.</returns>
    private async Task<byte[]> ReadBodyAsync(int length, bool isWanted, CancellationToken cancellation)
    {
        byte[]? kept = null;
        for (int count; length > 0; length -= count)
        {
            count = Math.Min(length, _buffer.Length);
            await _input.ReadExactlyAsync(_buffer.AsMemory(0, count), cancellation).ConfigureAwait(false);
            kept ??= isWanted ? [.. _buffer.AsSpan(0, count), 0] : [];
        }

        return kept ?? [];
    }

    private async Task SendCopyAsync(string? data, CancellationToken cancellation)
    {
        foreach (byte[] chunk in Encoding.UTF8.GetBytes(data ?? "").Chunk(CopyChunkBytes))
        {
            await output.WriteAsync(Frame('d', chunk), cancellation).ConfigureAwait(false);
        }

        // PostgreSQL has ignored the first Sync, because it came during the copy.
        byte[] end = [.. data is null ? Frame('f', "the script has no data for it\0"u8) : Frame('c', []), .. Sync];
        await output.WriteAsync(end, cancellation).ConfigureAwait(false);
    }
}
