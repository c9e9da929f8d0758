using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using Redoubt.Gateway.Wire;

namespace Redoubt.Gateway.Startup;

/// <summary>
/// With <c>sslmode=prefer</c>, drivers repeat a refused login without TLS. The retry has no server name, and would lead a branch's client
/// to the cluster. This remembers such refusals for a moment, so that the retry gets the same one. Thread-safe.
/// </summary>
internal sealed class PlaintextRetries
{
    private const int Capacity = 1024;
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(10);

    private readonly List<(IPAddress Address, byte[] Digest, long At, RefusedException Refusal)> _refusals = [];

    /// <summary>A login was refused whose server name selects a branch.</summary>
    public void Expect(IPAddress address, ReadOnlySpan<byte> startup, RefusedException refusal)
    {
        byte[] digest = SHA256.HashData(startup);
        lock (_refusals)
        {
            _refusals.RemoveRange(0, _refusals.Count < Capacity ? 0 : 1);
            _refusals.Add((address, digest, Stopwatch.GetTimestamp(), refusal));
        }
    }

    /// <summary>The refusal that a login without TLS repeats, once for each; null: none.</summary>
    public RefusedException? Take(IPAddress address, ReadOnlySpan<byte> startup)
    {
        lock (_refusals)
        {
            _refusals.RemoveAll(refused => Stopwatch.GetElapsedTime(refused.At) > KeptFor);
            byte[] digest = _refusals.Count == 0 ? [] : SHA256.HashData(startup);
            int at = _refusals.FindIndex(refused => refused.Address.Equals(address) && refused.Digest.SequenceEqual(digest));
            if (at < 0)
            {
                return null;
            }

            var refusal = _refusals[at].Refusal;
            _refusals.RemoveAt(at);
            return refusal;
        }
    }
}
