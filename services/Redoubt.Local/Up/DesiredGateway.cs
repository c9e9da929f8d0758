using System.Globalization;
using System.Net;
using Redoubt.Control.Gateway;
using Redoubt.Control.Values;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;

namespace Redoubt.Local.Up;

/// <summary>The wanted gateway: the cluster's, changed by <c>spec.gateway</c> and <c>spec.sleepAfter</c>, then by options.</summary>
internal static class DesiredGateway
{
    private const string SleepAfterPath = "spec.sleepAfter";
    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(1);

    /// <exception cref="CliException">A value is not possible, or the options contradict each other.</exception>
    public static ClusterSpec In(ClusterSpec spec, UpRequest request)
    {
        long? sleepAfter = request.SleepAfter is { } text
            ? Milliseconds(text, problem => new CliException($"--sleep-after {problem}", CliException.WrongUsage)) : null;
        int? poolSize = request.Pool is null ? null : PoolSize(request.Pool);
        GatewayReads? reads = request.Reads is null ? null : Reads(request.Reads);
        string? implying = sleepAfter is not null ? "--sleep-after"
            : request.GatewayPort is not null ? "--gateway-port"
            : poolSize is not null ? "--pool"
            : reads is GatewayReads.ReadOnly or GatewayReads.Auto ? "--reads" : null;
        if (request.Gateway == false)
        {
            return implying is null ? spec with { Gateway = null }
                : throw CliException.Usage($"{implying} needs a gateway", "leave it or --gateway off out.");
        }

        var gateway = request.Manifest is { } manifest ? Declared(spec.Gateway, manifest) : spec.Gateway;
        if (gateway is null && (request.Gateway == true || implying is not null))
        {
            gateway = new LocalGatewaySpec(spec.Gateway?.Port ?? FreePorts.Take(1)[0]);
        }

        gateway = gateway is null ? null : gateway with
        {
            Port = request.GatewayPort ?? gateway.Port,
            SleepAfterMs = request.SleepAfter is null ? gateway.SleepAfterMs : sleepAfter,
            PoolSize = request.Pool is null ? gateway.PoolSize : poolSize,
            Reads = reads ?? gateway.Reads,
        };
        gateway = gateway is { PoolSize: null } ? gateway with { PoolQueueLength = null, PoolQueueTimeoutMs = null } : gateway;
        return gateway?.Port switch
        {
            < 1 or > IPEndPoint.MaxPort => throw CliException.Usage(
                $"--gateway-port {gateway.Port} is not a valid port", "use 1 to 65535."),
            var port when port == spec.Port => throw CliException.Usage(
                $"PostgreSQL and the gateway cannot both have port {port}", "change --port or --gateway-port."),
            _ => spec with { Gateway = gateway },
        };
    }

    /// <summary>Where the cluster's gateway will differ from what the manifest's author may expect; null: nowhere.</summary>
    public static string? Notice(Manifest manifest, ClusterSpec? before, ClusterSpec spec) => spec.Gateway switch
    {
        null when Declares(manifest) => "spec.gateway and spec.sleepAfter are not applied: --gateway off takes precedence.",
        null when before?.Gateway is { IsDeclared: true } => "The manifest has no spec.gateway any more: the gateway ends.",
        { PoolSize: null } when before?.Gateway?.PoolSize is not null && Declares(manifest) && manifest.Spec.Gateway?.Pool is null =>
            "The manifest has no spec.gateway.pool: pooling ends.",
        _ => null,
    };

    private static bool Declares(Manifest manifest) =>
        manifest.Written.At("spec.gateway")?.Value is not null || manifest.Written.At(SleepAfterPath)?.Value is not null;

    private static LocalGatewaySpec? Declared(LocalGatewaySpec? existing, Manifest manifest)
    {
        if (!Declares(manifest))
        {
            return existing is { IsDeclared: true } ? null : existing;
        }

        long? sleepAfter = manifest.Written.At(SleepAfterPath) is { Value: not null } written
            ? Milliseconds(written.Text, problem => manifest.Refusal(SleepAfterPath, $"{SleepAfterPath} {problem.TrimEnd('.')}")) : null;
        var declared = manifest.Spec.Gateway;
        return new LocalGatewaySpec(existing?.Port ?? FreePorts.Take(1)[0], sleepAfter, IsDeclared: true)
        {
            PoolSize = declared?.Pool?.Size,
            PoolQueueLength = declared?.Pool?.QueueLength,
            PoolQueueTimeoutMs = declared?.Pool?.QueueTimeoutMs(),
            Reads = declared?.ReadsInForce() ?? GatewayReads.Primary,
        };
    }

    /// <returns>Null for off.</returns>
    private static int? PoolSize(string text) => text.ToLowerInvariant() is "off" or "none" ? null
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int size) && size is > 0 and <= PoolPolicy.MaxSize ? size
        : throw CliException.Usage(
            $"--pool {UserText.Quote(text)} is not a number of backends", $"write 1 to {PoolPolicy.MaxSize}, such as 20, or off.");

    private static GatewayReads Reads(string text) => text.ToLowerInvariant() switch
    {
        "primary" => GatewayReads.Primary,
        "read-only" or "readonly" => GatewayReads.ReadOnly,
        "auto" => GatewayReads.Auto,
        _ => throw CliException.Usage(
            $"--reads {UserText.Quote(text)} is not possible", "write primary, read-only or auto."),
    };

    /// <returns>Null for never.</returns>
    private static long? Milliseconds(string text, Func<string, CliException> refusal)
    {
        if (text.ToLowerInvariant() is "never" or "none" or "off")
        {
            return null;
        }

        TimeSpan length;
        try
        {
            length = Duration.Parse(text).Length;
        }
        catch (FormatException e)
        {
            throw refusal(e.Message);
        }

        return length >= Shortest ? (long)length.TotalMilliseconds
            : throw refusal($"{UserText.Quote(text)} is too short; write 1s or more, or never.");
    }
}
