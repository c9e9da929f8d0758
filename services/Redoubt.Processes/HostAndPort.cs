using System.Globalization;
using System.Net;

namespace Redoubt.Processes;

/// <summary>Parses the addresses of other processes. Their names are resolved at each connection.</summary>
public static class HostAndPort
{
    /// <summary>Reads <c>HOST:PORT</c>, with an IPv6 address in brackets; null when it is none.</summary>
    public static DnsEndPoint? Parse(string text)
    {
        int colon = text.LastIndexOf(':');
        string host = text[..Math.Max(colon, 0)].Trim('[', ']');
        return Uri.CheckHostName(host) != UriHostNameType.Unknown
            && ushort.TryParse(text[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0
            ? new DnsEndPoint(host, port)
            : null;
    }
}
