using System.Net;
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
        if (request.Gateway == false)
        {
            return sleepAfter is null && request.GatewayPort is null ? spec with { Gateway = null } : throw new CliException(
                $"{(sleepAfter is null ? "--gateway-port" : "--sleep-after")} needs a gateway; leave it or --gateway off out.",
                CliException.WrongUsage);
        }

        var gateway = request.Manifest is { } manifest ? Declared(spec.Gateway, manifest) : spec.Gateway;
        if (gateway is null && (request.Gateway == true || request.GatewayPort is not null || sleepAfter is not null))
        {
            gateway = new LocalGatewaySpec(spec.Gateway?.Port ?? FreePorts.Take(1)[0]);
        }

        gateway = gateway is null ? null : gateway with
        {
            Port = request.GatewayPort ?? gateway.Port,
            SleepAfterMs = request.SleepAfter is null ? gateway.SleepAfterMs : sleepAfter,
        };
        return gateway?.Port switch
        {
            < 1 or > IPEndPoint.MaxPort => throw new CliException(
                $"--gateway-port {gateway.Port} is not a valid port; use 1 to 65535.", CliException.WrongUsage),
            var port when port == spec.Port => throw new CliException(
                $"PostgreSQL and the gateway cannot both have port {port}; change --port or --gateway-port.", CliException.WrongUsage),
            _ => spec with { Gateway = gateway },
        };
    }

    /// <summary>Where the cluster's gateway will differ from what the manifest's author may expect; null: nowhere.</summary>
    public static string? Notice(Manifest manifest, ClusterSpec? before, ClusterSpec spec) => spec.Gateway switch
    {
        null when Declares(manifest) => "spec.gateway and spec.sleepAfter are not applied: --gateway off takes precedence.",
        null when before?.Gateway is { IsDeclared: true } => "The manifest has no spec.gateway any more: the gateway ends.",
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
        return new LocalGatewaySpec(existing?.Port ?? FreePorts.Take(1)[0], sleepAfter, IsDeclared: true);
    }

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
