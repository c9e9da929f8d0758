using System.Globalization;
using System.Text.Json.Nodes;
using Redoubt.Control.Gateway;
using Redoubt.Control.Load;
using Redoubt.Control.Resources;
using Redoubt.Control.Values;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Up;

/// <summary>Applies the options of <c>up</c> that stand for a field of the manifest, each as a patch of the stored spec.</summary>
internal static class SpecPatches
{
    private const long LeastHistoryBytes = 64 << 20;

    /// <exception cref="CliException">A value is not possible, or the options contradict each other.</exception>
    public static ClusterSpec Apply(ClusterSpec spec, UpRequest request)
    {
        var stored = spec.Resource;
        void Patch<T>(T? option, string path, Func<T, JsonNode?> value) =>
            stored = option is null ? stored : stored.WithOption(path, value(option));

        Patch(request.SleepAfter, "sleepAfter", SleepAfter);
        Patch(request.LoadHistory, "monitoring.loadHistory", LoadHistory);
        Patch(request.RetentionHours, "retention", hours => hours == 0 ? null : $"{hours}h");
        Patch(request.History, "history", text => History(text, stored["history.maxSize"]));

        // --archive and --peer may name local files, which no manifest field can express, so they only remove the stored field.
        stored = request.Archive is null ? stored : stored.With("objectStore", null).WithOption("retention", stored["retention"]);
        stored = request.Peer is null ? stored : stored.With("peer", null);
        spec = spec with { Resource = stored };
        return WithGateway(request.HistoryMaxBytes is { } bytes ? WithHistorySize(spec, bytes) : spec, request);
    }

    private static ClusterSpec WithGateway(ClusterSpec spec, UpRequest request)
    {
        int? poolSize = request.Pool is null ? null : PoolSize(request.Pool);
        GatewayReads? reads = request.Reads is null ? null : Reads(request.Reads);
        string? implying = request switch
        {
            { SleepAfter: not null } when spec.Resource.Has("sleepAfter") => "--sleep-after",
            { GatewayPort: not null } => "--gateway-port",
            _ when poolSize is not null => "--pool",
            _ when reads is GatewayReads.ReadOnly or GatewayReads.Auto => "--reads",
            _ => null,
        };
        if (request.Gateway == false && implying is not null)
        {
            throw CliException.Usage($"{implying} needs a gateway", "leave it or --gateway off out.");
        }

        if (request.Gateway == false || (request.Gateway is null && implying is null && !spec.Resource.Has("gateway")))
        {
            return spec with { GatewayPort = null, Resource = spec.Resource.With("gateway", null).With("sleepAfter", null) };
        }

        if (request.GatewayPort is < 1 or > ushort.MaxValue)
        {
            throw CliException.Usage($"--gateway-port {request.GatewayPort} is not a valid port", "use 1 to 65535.");
        }

        spec = spec.WithGateway(request.GatewayPort);
        if (request.Pool is not null)
        {
            spec = spec.WithOption(poolSize is null ? "gateway.pool" : "gateway.pool.size", poolSize);
        }

        return reads is null ? spec : spec.WithOption("gateway.reads", $"{reads}");
    }

    private static ClusterSpec WithHistorySize(ClusterSpec spec, long bytes)
    {
        long windowMs = WindowSettings.Of(spec).WindowMs;
        if (windowMs == 0)
        {
            throw CliException.Usage("--history-max-size has no effect without a history window", "add --history 24h, or leave it out.");
        }

        if (bytes < LeastHistoryBytes)
        {
            throw CliException.Usage("--history-max-size is too small", $"use at least {LeastHistoryBytes >> 20}MiB.");
        }

        return spec.WithOption("history.window", Duration.Format(TimeSpan.FromMilliseconds(windowMs)))
            .WithOption("history.maxSize", $"{bytes}");
    }

    private static JsonObject History(string text, JsonNode? maxSize)
    {
        if (text == HistorySpec.Off)
        {
            return new JsonObject { ["window"] = text };
        }

        var length = Length("--history", text);
        if (length < TimeSpan.FromMinutes(1) || length > TimeSpan.FromDays(365))
        {
            throw CliException.Usage($"--history {UserText.Quote(text)} is not possible", "use 1min to 365d, or off.");
        }

        return new JsonObject { ["window"] = Duration.Format(length), ["maxSize"] = maxSize };
    }

    private static JsonNode? SleepAfter(string text)
    {
        if (text.ToLowerInvariant() is "never" or "none" or "off")
        {
            return null;
        }

        var length = Length("--sleep-after", text);
        if (length < TimeSpan.FromSeconds(1))
        {
            throw CliException.Usage($"--sleep-after {UserText.Quote(text)} is too short", "write 1s or more, or never.");
        }

        return Duration.Format(length);
    }

    private static JsonNode? LoadHistory(string text)
    {
        try
        {
            return LoadRetention.ToVariable(text);
        }
        catch (FormatException)
        {
            // The parser's own message is replaced, because it suggests durations that are out of range here.
            throw CliException.Usage($"--load-history {UserText.Quote(text)} is not possible", "write 1h to 7d, or off.");
        }
    }

    /// <returns>Null for off.</returns>
    private static int? PoolSize(string text) => text.ToLowerInvariant() switch
    {
        "off" or "none" => null,
        _ when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int size)
            && size is > 0 and <= PoolPolicy.MaxSize => size,
        _ => throw CliException.Usage(
            $"--pool {UserText.Quote(text)} is not a number of backends", $"write 1 to {PoolPolicy.MaxSize}, such as 20, or off."),
    };

    private static GatewayReads Reads(string text) => text.ToLowerInvariant() switch
    {
        "primary" => GatewayReads.Primary,
        "read-only" or "readonly" => GatewayReads.ReadOnly,
        "auto" => GatewayReads.Auto,
        _ => throw CliException.Usage($"--reads {UserText.Quote(text)} is not possible", "write primary, read-only or auto."),
    };

    private static TimeSpan Length(string option, string text)
    {
        try
        {
            return Duration.Parse(text).Length;
        }
        catch (FormatException e)
        {
            throw CliException.Usage($"{option} {e.Message}");
        }
    }
}
