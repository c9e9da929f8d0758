using Redoubt.Storage.Hosting;

namespace Redoubt.Storage.Tests;

/// <summary>A client gets the TLS alert during the server's handshake, and the server counts the refusal after that has ended.</summary>
internal static class CertificateRefusals
{
    /// <summary>Waits for the count, and fails if it is higher.</summary>
    public static async Task ReachAsync(NodeMetrics metrics, double count)
    {
        await Wait.UntilAsync($"{count} refused certificates", () => metrics.RefusedFor(Refusals.Certificate) >= count);
        Assert.Equal(count, metrics.RefusedFor(Refusals.Certificate));
    }
}
