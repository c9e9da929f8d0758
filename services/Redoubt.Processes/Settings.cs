using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Redoubt.Processes;

/// <summary>A process's settings: variables such as <c>REDOUBT_DATA_DIR</c>, or flags such as <c>--data-dir VALUE</c> and <c>--data-dir=VALUE</c>, which win
/// (docs/reference/configuration.md). An empty value is none.</summary>
public sealed class Settings
{
    private const string Prefix = "REDOUBT_";
    private readonly Dictionary<string, string> _flags = new(StringComparer.Ordinal);
    private readonly Func<string, string?> _environment;

    /// <param name="arguments">The process's.</param>
    /// <param name="environment">Value of a variable.</param>
    /// <exception cref="ConfigurationException">An argument is not a flag, or has no value.</exception>
    public Settings(IReadOnlyList<string> arguments, Func<string, string?> environment)
    {
        _environment = environment;
        for (int i = 0; i < arguments.Count; i++)
        {
            string argument = arguments[i];
            if (!argument.StartsWith("--", StringComparison.Ordinal))
            {
                throw new ConfigurationException($"'{argument}' is not an option; options are the variables of docs/reference/configuration.md, such as --data-dir FOLDER.");
            }

            int equals = argument.IndexOf('=', StringComparison.Ordinal);
            string name = equals < 0 ? argument[2..] : argument[2..equals];
            if (equals < 0 && i + 1 == arguments.Count)
            {
                throw new ConfigurationException($"Option {argument} has no value.");
            }

            _flags[Prefix + name.Replace('-', '_').ToUpperInvariant()] = equals < 0 ? arguments[++i] : argument[(equals + 1)..];
        }
    }

    /// <summary><c>REDOUBT_LOG_FORMAT</c>: whether each line of the log is a JSON object.</summary>
    public bool JsonLogs => string.Equals(Optional("REDOUBT_LOG_FORMAT"), "json", StringComparison.OrdinalIgnoreCase);

    /// <summary>A value; null when it is not set.</summary>
    public string? Optional(string key) =>
        (_flags.GetValueOrDefault(key) ?? _environment(key)) is { } value && !string.IsNullOrWhiteSpace(value) ? value.Trim() : null;

    /// <summary>A value that must be set.</summary>
    /// <exception cref="ConfigurationException">It is not.</exception>
    public string Required(string key) => Optional(key) ?? throw new ConfigurationException($"{key} is not set; see docs/reference/configuration.md for what it means.");

    /// <summary>A number; it must be set when there is no fallback.</summary>
    /// <exception cref="ConfigurationException">It is missing, no number, or out of range.</exception>
    public int Number(string key, int least, int most, int? fallback = null)
    {
        string? text = Optional(key);
        if (text is null)
        {
            return fallback ?? throw new ConfigurationException($"{key} is not set; give a number from {least} to {most}.");
        }

        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int value) && value >= least && value <= most
            ? value
            : throw new ConfigurationException($"{key} is '{text}'; it must be a number from {least} to {most}.");
    }

    /// <summary>Path of a file that exists; null when it is not set.</summary>
    /// <exception cref="ConfigurationException">There is no such file.</exception>
    public string? ExistingFile(string key)
    {
        string? path = Optional(key);
        return path is null || File.Exists(path) ? path : throw new ConfigurationException($"{key} names '{path}', which does not exist.");
    }

    /// <summary>Where to listen, <c>host:port</c>. An IPv6 address may have brackets or not; no host, <c>*</c> and 0.0.0.0 are every IPv4 address.</summary>
    /// <exception cref="ConfigurationException">It is missing, malformed, or the host has no address.</exception>
    public IPEndPoint EndPoint(string key, string? fallback = null)
    {
        string text = Optional(key) ?? fallback ?? Required(key);
        int colon = text.LastIndexOf(':');
        if (colon < 0 || !ushort.TryParse(text[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out ushort port))
        {
            throw new ConfigurationException($"{key} is '{text}'; write host:port, such as 127.0.0.1:8080.");
        }

        string host = text[..colon].Trim('[', ']');
        if (host is "" or "*")
        {
            return new IPEndPoint(IPAddress.Any, port);
        }

        try
        {
            return new IPEndPoint(IPAddress.TryParse(host, out var address) ? address : Dns.GetHostAddresses(host)[0], port);
        }
        catch (SocketException e)
        {
            throw new ConfigurationException($"{key}: host '{host}' has no address ({e.Message}).");
        }
    }
}
