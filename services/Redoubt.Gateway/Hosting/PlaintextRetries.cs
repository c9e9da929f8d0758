using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Hosting;

/// <summary>
/// Refuses the retry without TLS that drivers make after a refused login (<c>sslmode=prefer</c>). The retry has no server name, so at the
/// cluster's port it would lead a branch's client to the cluster. Thread-safe.
/// </summary>
/// <remarks>The retry may reach any gateway, so all get a notice: a random id, and a digest of the address and startup packet.</remarks>
internal sealed class PlaintextRetries(IReadOnlyList<DnsEndPoint> peers)
{
    private const int Capacity = 1024, IdBytes = 16;
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(10), NoticeTimeout = TimeSpan.FromSeconds(1);

    private readonly List<(byte[] Notice, long At, RefusedException Refusal)> _refusals = [];

    /// <summary>Makes all gateways refuse the retry of this login. Call it before the client gets the refusal.</summary>
    public async Task ExpectAsync(IPAddress address, ReadOnlyMemory<byte> startup, RefusedException refusal)
    {
        byte[] notice = [.. RandomNumberGenerator.GetBytes(IdBytes), .. DigestOf(address, startup.Span)];
        Remember(notice, refusal);
        using var timeout = new CancellationTokenSource(NoticeTimeout);
        await Task.WhenAll((await ResolvePeersAsync(timeout.Token)).Select(peer => SendAsync(peer, notice, timeout.Token)));
    }

    /// <summary>Only gateways may send notices. Anybody else could lock the cluster's clients out with them.</summary>
    public async Task ReceiveAsync(IPAddress sender, ReadOnlyMemory<byte> notice, CancellationToken cancellation)
    {
        if (notice.Length == IdBytes + SHA256.HashSizeInBytes
            && (await ResolvePeersAsync(cancellation)).Exists(peer => peer.Address.Equals(sender)))
        {
            Remember(notice.ToArray(), new RefusedException(
                SqlStates.ConnectionRejected, "this login was just refused with TLS; connect with sslmode=require to see why"));
        }
    }

    /// <summary>Removes and returns the stored refusal for this address and startup packet; null if this login is no retry.</summary>
    public RefusedException? Take(IPAddress address, ReadOnlySpan<byte> startup)
    {
        lock (_refusals)
        {
            _refusals.RemoveAll(refused => Stopwatch.GetElapsedTime(refused.At) > KeptFor);
            byte[] digest = _refusals.Count == 0 ? [] : DigestOf(address, startup);
            int at = _refusals.FindIndex(refused => refused.Notice.AsSpan(IdBytes).SequenceEqual(digest));
            if (at < 0)
            {
                return null;
            }

            var refusal = _refusals[at].Refusal;
            _refusals.RemoveAt(at);
            return refusal;
        }
    }

    private static byte[] DigestOf(IPAddress address, ReadOnlySpan<byte> startup) =>
        SHA256.HashData([.. address.MapToIPv6().GetAddressBytes(), .. startup]);

    private static async Task SendAsync(IPEndPoint peer, byte[] notice, CancellationToken cancellation)
    {
        byte[] packet = [.. new byte[2 * sizeof(int)], .. notice];
        BinaryPrimitives.WriteInt32BigEndian(packet, packet.Length);
        BinaryPrimitives.WriteInt32BigEndian(packet.AsSpan(sizeof(int)), RequestCodes.RefusalNotice);
        try
        {
            using var socket = new Socket(peer.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(peer, cancellation);
            await socket.SendAsync(packet, cancellation);

            // The peer closes the connection when it has stored the notice.
            await socket.ReceiveAsync(packet, cancellation);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // The peers' addresses include gateways that are starting or have died.
        }
    }

    private async Task<List<IPEndPoint>> ResolvePeersAsync(CancellationToken cancellation)
    {
        var found = new List<IPEndPoint>();
        foreach (var peer in peers)
        {
            try
            {
                var addresses = await Dns.GetHostAddressesAsync(peer.Host, cancellation).WaitAsync(cancellation);
                found.AddRange(addresses.Select(address => new IPEndPoint(address, peer.Port)));
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // A headless Service without pods has no address.
            }
        }

        return found;
    }

    private void Remember(byte[] notice, RefusedException refusal)
    {
        lock (_refusals)
        {
            // A gateway is among its own peers, so it also receives the notices that it has already stored.
            if (!_refusals.Exists(refused => refused.Notice.SequenceEqual(notice)))
            {
                _refusals.RemoveRange(0, _refusals.Count < Capacity ? 0 : 1);
                _refusals.Add((notice, Stopwatch.GetTimestamp(), refusal));
            }
        }
    }
}
