using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Redoubt.Local.Toolchain;

namespace Redoubt.Shim.Tests;

/// <summary>How a backend closes its client's connection. One reset ends a whole <c>kubectl port-forward</c>.</summary>
public sealed class ConnectionEndTests
{
    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    [InlineData(19)]
    public async Task A_backend_that_exits_with_unread_input_does_not_reset_the_connection(int major)
    {
        await using var postgres = await TestPostgres.InitializeAsync(major);
        await postgres.StartAsync();
        var stock = await Assert.ThrowsAsync<SocketException>(() => LeaveAsync(postgres.Port));
        Assert.Equal(SocketError.ConnectionReset, stock.SocketErrorCode);
        await postgres.StopAsync();

        string socket = Path.Combine(postgres.Folder, "agent.sock");
        await using var server = new PageServer(socket, postgres.Data);
        await postgres.StartAsync(
            new Dictionary<string, string> { ["LD_PRELOAD"] = await PgShim.EnsureAsync(default), ["REDOUBT_SHIM_SOCKET"] = socket });
        Assert.Equal(0, await LeaveAsync(postgres.Port));

        // A program that the backend starts shares its socket, and must leave it open.
        const string Program = "CREATE TEMP TABLE t (line text); COPY t FROM PROGRAM 'echo alive'; SELECT line FROM t";
        Assert.Equal("alive", await postgres.QueryAsync(Program));
    }

    /// <summary>Logs in and sends Terminate, followed by bytes that the server never reads, as it never reads a TLS close_notify.</summary>
    /// <returns>The length of what is received then.</returns>
    private static async Task<int> LeaveAsync(int port)
    {
        var deadline = Wait.Token();
        using var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(IPAddress.Loopback, port, deadline);
        await using var stream = new NetworkStream(client);
        byte[] startup = [0, 0, 0, 0, 0, 3, 0, 0, .. "user\0postgres\0\0"u8];
        BinaryPrimitives.WriteInt32BigEndian(startup, startup.Length);
        await stream.WriteAsync(startup, deadline);
        byte[] header = new byte[5];
        while (header[0] != 'Z')
        {
            await stream.ReadExactlyAsync(header, deadline);
            await stream.ReadExactlyAsync(new byte[BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1)) - 4], deadline);
        }

        // PostgreSQL reads 8 KiB at a time.
        byte[] terminate = [(byte)'X', 0, 0, 0, 4, .. new byte[9000]];
        await stream.WriteAsync(terminate, deadline);
        return await client.ReceiveAsync(header, deadline);
    }
}
