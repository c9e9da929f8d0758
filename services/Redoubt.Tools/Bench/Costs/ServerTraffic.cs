using System.Globalization;
using System.Text.RegularExpressions;

namespace Redoubt.Tools.Bench.Costs;

/// <summary>Counts the bytes that the servers of one side have sent each other over their open TCP connections, with headers.</summary>
internal sealed partial class ServerTraffic
{
    /// <summary>Ethernet, IPv4, and TCP with timestamps.</summary>
    private const int HeaderBytes = 66;

    private readonly Dictionary<(long From, long To), (string Zone, long Bytes)> _sockets = [];

    /// <param name="listing">The output of <c>ss</c>, with one socket on each line.</param>
    /// <param name="zones">The zone of each server process, by process ID.</param>
    public ServerTraffic(string listing, IReadOnlyDictionary<int, string> zones)
    {
        foreach (var socket in Socket().Matches(listing).AsEnumerable())
        {
            if (zones.TryGetValue((int)Number("pid"), out string? zone))
            {
                _sockets[(Number("from"), Number("to"))] = (zone, Number("bytes") + (HeaderBytes * Number("segments")));
            }

            long Number(string name) => long.Parse($"0{socket.Groups[name].Value}", CultureInfo.InvariantCulture);
        }
    }

    public static async Task<ServerTraffic> NowAsync(IReadOnlyDictionary<int, string> zones, CancellationToken cancellation) =>
        new(await Programs.RunAsync("ss", ["-HOtinp"], cancellation), zones);

    public long BytesSince(ServerTraffic before, bool onlyBetweenZones) => _sockets
        .Where(each => _sockets.TryGetValue((each.Key.To, each.Key.From), out var far)
            && !(onlyBetweenZones && far.Zone == each.Value.Zone))
        .Sum(each => each.Value.Bytes - before._sockets.GetValueOrDefault(each.Key).Bytes);

    [GeneratedRegex(@":(?<from>\d+) +\S+:(?<to>\d+) +users:.*?pid=(?<pid>\d+)(?:.* bytes_sent:(?<bytes>\d+))?.* segs_out:(?<segments>\d+)")]
    private static partial Regex Socket();
}
