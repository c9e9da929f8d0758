using System.Net;
using System.Net.Sockets;
using CsCheck;
using Redoubt.Compute.Volume;
using Redoubt.Local.Clusters;
using Redoubt.Protocol;
using Redoubt.Protocol.Sockets;
using Redoubt.Protocol.Tls;

namespace Redoubt.Compute.Tests;

/// <summary>Computes whose certificates are of no use, and servers that are none, as real processes and sockets.</summary>
[Full]
public sealed class TlsTests
{
    [Fact]
    public async Task A_compute_that_is_not_of_the_volume_is_told_why_in_one_sentence_and_touches_nothing()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        string other = Guid.NewGuid().ToString();
        ulong epoch = (await volume.WhenStorageAsync(0, 0, "the membership", s => s.Joined)).Epoch;
        var foreign = await volume.StartAgentAsync("foreign", With(volume.MakeCertificates("foreign", foreign: true)), untilReady: false);
        await foreign.WhenAsync("a foreign authority", s => s.GetProperty("message").GetString()!.Contains("its certificate is not signed by a CA that this process trusts", StringComparison.Ordinal));
        var expired = await volume.StartAgentAsync("expired", With(volume.MakeCertificates("expired", isExpired: true)), untilReady: false);
        await expired.WhenAsync("an expired certificate", s => s.GetProperty("message").GetString()!.Contains("the certificate of this process has expired", StringComparison.Ordinal));
        var mistaken = await volume.StartAgentAsync("mistaken", With(volume.MakeCertificates("mistaken", volume: other)), untilReady: false);
        Assert.Equal(2, await mistaken.WhenEndedAsync());
        Assert.Contains($"REDOUBT_TLS_DIR: ", mistaken.Log, StringComparison.Ordinal);
        Assert.Contains($"the certificate is for volume {other}", mistaken.Log, StringComparison.Ordinal);
        foreign.Kill();
        expired.Kill();

        // None of them has been granted an epoch.
        Assert.Equal(epoch, (await volume.WhenStorageAsync(0, 0, "the state", _ => true)).Epoch);
        var right = await volume.StartAgentAsync("compute");
        Assert.InRange((await right.StatusAsync()).GetProperty("epoch").GetUInt64(), epoch + 1, epoch + 3);
    }

    /// <summary>Whoever answers on a storage process's address: a dial ends with an error or in time.</summary>
    [Fact]
    public void Whatever_a_server_says_in_a_handshake_a_dial_ends()
    {
        var paths = new ClusterPaths(Directory.CreateTempSubdirectory("redoubt-dial-").FullName);
        var volume = Guid.NewGuid();
        ClusterCertificates.Ensure(paths, volume, DateTimeOffset.UtcNow, isDown: true);
        var identity = TlsIdentity.Open(paths.TlsOf(ClusterPaths.ComputeRole), volume.ToString("D"));
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen(10);
        byte[][] beginnings = [[], [22, 3, 3, 0, 100], [21, 3, 3, 0, 2, 2, 40], [23, 3, 3, 0, 16], [.. "HTTP/1.1 400 Bad Request\r\n\r\n"u8]];
        Gen.Select(Gen.Int[0, beginnings.Length - 1], Gen.Byte.Array[0, 400], Gen.Bool).Sample(
            (beginning, more, closes) =>
            {
                using var dial = new StreamDial([(IPEndPoint)listener.LocalEndPoint!], new StreamHello(LogStream.Magic, "volume", 0, 1), 1_000, identity);
                using var answering = listener.Accept();
                answering.Send([.. beginnings[beginning], .. more]);
                if (closes)
                {
                    answering.Shutdown(SocketShutdown.Both);
                }

                Assert.Throws<SocketException>(() => dial.Finish(50));
            },
            iter: 100, threads: 1);
        Directory.Delete(paths.Folder, recursive: true);
    }

    private static Dictionary<string, string> With(string folder) => new() { ["REDOUBT_TLS_DIR"] = folder };
}
