using System.Globalization;
using System.Net;
using System.Text.Json;
using Redoubt.Control.Gateway;
using Redoubt.Control.Values;

namespace Redoubt.Compute.Gateways;

/// <summary>The file with the <see cref="GatewaySettings"/>. While it is unusable, the last good settings stay.</summary>
internal sealed class GatewayFile(string path)
{
    public static readonly GatewaySettings None = new([], null);
    private string? _text;

    public GatewaySettings Settings { get; private set; } = None;

    /// <summary>The addresses of the gateways' link ports, parsed from <see cref="Settings"/>.</summary>
    public IReadOnlyList<DnsEndPoint> Gateways { get; private set; } = [];

    /// <summary>Why the file is not in force; empty when it is.</summary>
    public string Problem { get; private set; } = "";

    public void Read()
    {
        try
        {
            string? text = Path.Exists(path) ? File.ReadAllText(path) : null;
            if (text != _text || Problem.Length > 0)
            {
                _text = text;
                Take(text is null ? None : GatewaySettings.Parse(text));
            }
        }
        catch (FileNotFoundException)
        {
            _text = null;
            Take(None); // a link to nothing, as Kubernetes leaves one for a moment when a key is removed
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException or FormatException)
        {
            Problem = $"The gateway file {path} is unusable, and the previous settings stay in effect: {e.Message}";
        }
    }

    private static DnsEndPoint Parse(string? gateway) =>
        gateway?.LastIndexOf(':') is > 0 and int colon && gateway[..colon].Trim('[', ']') is var host
        && Uri.CheckHostName(host) != UriHostNameType.Unknown
        && ushort.TryParse(gateway.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0
            ? new DnsEndPoint(host, port)
            : throw new FormatException($"write a gateway as host:port, not {UserText.Quote(gateway ?? "null")}");

    private void Take(GatewaySettings settings)
    {
        if (settings.SleepAfterMs <= 0)
        {
            throw new FormatException("sleepAfterMs must be positive, or left out");
        }

        if (settings.PoolSize is < 1 or > PoolPolicy.MaxSize || settings.PoolQueueLength < 1 || settings.PoolQueueTimeoutMs < 1)
        {
            throw new FormatException(
                $"poolSize must be 1 to {PoolPolicy.MaxSize}, and poolQueueLength and poolQueueTimeoutMs positive, or left out");
        }

        if (!Enum.IsDefined(settings.Reads))
        {
            throw new FormatException("reads must be Primary, ReadOnly or Auto, or left out");
        }

        Gateways = [.. settings.Gateways.Select(Parse).Distinct()];
        Settings = settings;
        Problem = "";
    }
}
