using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Redoubt.Control.Gateway;

namespace Redoubt.Gateway.Hba;

/// <summary>Finds the line of pg_hba.conf that applies to a connection, as <c>check_hba</c> does (libpq/hba.c).</summary>
internal static class HbaMatcher
{
    /// <summary>Lists the rules that may apply: those that the gateway cannot evaluate, then the first certain match.</summary>
    /// <param name="isLocal">Whether PostgreSQL has this machine's network interfaces.</param>
    /// <returns>The last element is null when no rule is certain to match.</returns>
    public static async ValueTask<IReadOnlyList<HbaRule?>> MatchAsync(
        IReadOnlyList<HbaRule> rules, HbaRequest request, bool isLocal, CancellationToken cancellation)
    {
        List<HbaRule?> candidates = [];
        Task<string?>? hostName = null;
        foreach (var rule in rules)
        {
            bool? type = MatchesType(rule.Type, request.Tls);
            if (type == false || !MatchesDatabase(rule, request.Database))
            {
                continue;
            }

            bool? address = rule.Address switch
            {
                "all" => true,
                "samehost" or "samenet" => isLocal ? MatchesInterface(request.Address, rule.Address == "samenet") : null,
                var network when network.Contains('/', StringComparison.Ordinal) => MatchesNetwork(request.Address, network),
                var name when Uri.CheckHostName(name.TrimStart('.')) == UriHostNameType.Dns =>
                    MatchesName(await (hostName ??= ResolveAsync(request.Address, cancellation)), name),
                _ => null,
            };
            if (address != false)
            {
                candidates.Add(rule);
                if (type == true && address == true)
                {
                    return candidates;
                }
            }
        }

        return [.. candidates, null];
    }

    private static bool? MatchesType(string type, bool tls) => type switch
    {
        "host" or "hostnogssenc" => true,
        "hostssl" => tls,
        "hostnossl" => !tls,
        "hostgssenc" or "local" => false,
        _ => null,
    };

    private static bool MatchesDatabase(HbaRule rule, string? database) =>
        database is null ? rule.Replication : rule.Databases?.Contains(database) ?? true;

    private static bool? MatchesNetwork(IPAddress address, string network) =>
        network.Split('/') is [var start, var length] && IPAddress.TryParse(start, out var prefix)
        && int.TryParse(length, NumberStyles.None, CultureInfo.InvariantCulture, out int bits)
        && bits <= prefix.GetAddressBytes().Length * 8
            ? SharesPrefix(address, prefix, bits)
            : null;

    private static bool MatchesInterface(IPAddress address, bool wholeNetwork) => NetworkInterface.GetAllNetworkInterfaces()
        .SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses)
        .Any(own => SharesPrefix(address, own.Address, wholeNetwork ? own.PrefixLength : own.Address.GetAddressBytes().Length * 8));

    private static bool SharesPrefix(IPAddress address, IPAddress prefix, int bits)
    {
        byte[] left = address.GetAddressBytes(), right = prefix.GetAddressBytes();
        return left.Length == right.Length
            && Enumerable.Range(0, bits).All(bit => ((left[bit / 8] ^ right[bit / 8]) & (0x80 >> (bit % 8))) == 0);
    }

    private static bool? MatchesName(string? hostName, string pattern) => pattern.StartsWith('.')
        ? hostName?.EndsWith(pattern, StringComparison.OrdinalIgnoreCase)
        : hostName?.Equals(pattern, StringComparison.OrdinalIgnoreCase);

    /// <summary>An address's name if that resolves back to it; empty when it has none, and null when DNS does not answer.</summary>
    private static async Task<string?> ResolveAsync(IPAddress address, CancellationToken cancellation)
    {
        try
        {
            var entry = await Dns.GetHostEntryAsync(address).WaitAsync(cancellation);
            return entry.AddressList.Contains(address) ? entry.HostName : "";
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode == SocketError.HostNotFound ? "" : null;
        }
    }
}
