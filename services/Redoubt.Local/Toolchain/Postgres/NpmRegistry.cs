using System.Net.Http.Headers;
using System.Text;
using System.Text.RegularExpressions;

namespace Redoubt.Local.Toolchain.Postgres;

/// <summary>The registry from which npm would fetch <see cref="NpmPackage.Scope"/>, reached without npm.</summary>
internal sealed partial class NpmRegistry
{
    private const string Default = "https://registry.npmjs.org/";

    private readonly Uri _address;
    private readonly AuthenticationHeaderValue? _login;

    /// <summary>Reads npm's settings: the environment first, then the .npmrc of the project, of the user and of the system.</summary>
    /// <exception cref="CliException">The configured registry is no HTTP URL.</exception>
    public NpmRegistry(PostgresFolders machine, string project)
    {
        string?[] files =
        [
            Path.Combine(project, ".npmrc"),
            FromEnvironment("userconfig") ?? (machine.Variable("HOME") is { Length: > 0 } home ? Path.Combine(home, ".npmrc") : null),
            FromEnvironment("globalconfig") ?? Array.Find([$"{machine.Usr}/local/etc/npmrc", $"{machine.Usr}/etc/npmrc"], File.Exists),
        ];

        // A key's first value wins, so the files are in order of precedence, and each is read from its last line.
        var settings = files.Where(File.Exists).SelectMany(file => File.ReadLines(file!).Reverse()).Select(line => Line().Match(line))
            .Where(line => line.Success).ToLookup(line => line.Groups["key"].Value, line => Expand(line.Groups["value"].Value));
        string registry = Setting($"{NpmPackage.Scope}:registry") ?? Setting("registry") ?? Default;
        if (!Uri.TryCreate(registry.TrimEnd('/') + "/", UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https"))
        {
            throw new CliException("npm's registry setting is not an http or https URL", "correct it in npm_config_registry or .npmrc.");
        }

        _address = new Uri(address.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped));
        _login = address.UserInfo.Length == 0 ? null
            : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(address.UserInfo))));

        // A login applies to the path that it is written for and to all below it.
        for (string path = _address.AbsolutePath; _login is null && path.Length > 0; path = path[..(path[..^1].LastIndexOf('/') + 1)])
        {
            _login = Setting($"//{_address.Authority}{path}:_authToken") is { } token ? new("Bearer", token)
                : Setting($"//{_address.Authority}{path}:_auth") is { } basic ? new("Basic", basic) : null;
        }

        string? FromEnvironment(string key) => ((string[])[$"npm_config_{key}", $"NPM_CONFIG_{key.ToUpperInvariant()}"])
            .Select(machine.Variable).FirstOrDefault(value => !string.IsNullOrEmpty(value));

        string? Setting(string key) => FromEnvironment(key) ?? (settings[key].FirstOrDefault() is { Length: > 0 } value ? value : null);

        string Expand(string value) => Reference().Replace(value.Trim('"', '\''), name => machine.Variable(name.Groups[1].Value) ?? "");
    }

    /// <summary>How long a download may receive nothing.</summary>
    public TimeSpan StallTimeout { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Its URL, without a login.</summary>
    public override string ToString() => _address.ToString();

    public async Task DownloadAsync(string path, Stream to, CancellationToken cancellation)
    {
        using var stalled = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        stalled.CancelAfter(StallTimeout);
        using var http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan, DefaultRequestHeaders = { Authorization = _login } };
        try
        {
            await using var from = await http.GetStreamAsync(new Uri(_address, path), stalled.Token);
            byte[] buffer = new byte[1 << 16];
            for (int read; (read = await from.ReadAsync(buffer, stalled.Token)) > 0; stalled.CancelAfter(StallTimeout))
            {
                await to.WriteAsync(buffer.AsMemory(0, read), cancellation);
            }
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            string reason = stalled.IsCancellationRequested ? "the download stalled" : e.GetBaseException().Message.TrimEnd('.');
            throw new CliException(
                $"PostgreSQL could not be downloaded from {this} ({reason})",
                "check the network and npm's registry setting, or install PostgreSQL or micromamba.");
        }
    }

    [GeneratedRegex(@"^\s*(?<key>[^;#=\s]+)\s*=\s*(?<value>""[^""]*""|'[^']*'|[^;#\s]*)")]
    private static partial Regex Line();

    [GeneratedRegex(@"\$\{(\w+)\??\}")]
    private static partial Regex Reference();
}
