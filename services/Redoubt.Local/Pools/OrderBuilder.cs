using System.Text.Json;
using Google.Protobuf;
using Redoubt.Control.Environments;
using Redoubt.Control.Pools;
using Redoubt.Control.Restores;
using Redoubt.Local.Children;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Pools;

/// <summary>Builds a tenant's order from what a dedicated process would get: variables, the files they name, and access keys.</summary>
internal sealed class OrderBuilder
{
    /// <summary>The virtual folder in an order that holds the access keys from the environment.</summary>
    private const string EnvironmentKeys = "/environment";

    private static readonly string[] S3Keys = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"];
    private static readonly string[] AzureKeys = ["AZURE_STORAGE_KEY"];

    private static readonly (string Parameter, string Variable)[] S3Settings =
    [
        ("endpoint", "AWS_ENDPOINT_URL_S3"), ("endpoint", "AWS_ENDPOINT_URL"), ("region", "AWS_REGION"), ("region", "AWS_DEFAULT_REGION"),
        ("ca", "AWS_CA_BUNDLE"),
    ];

    private readonly Dictionary<string, ByteString> _files = [];

    /// <summary>Builds the order. The caller sets its revision.</summary>
    /// <exception cref="CliException">An object store has no keys, or the restore file is damaged.</exception>
    public TenantOrder Build(ManagedProcess.Definition copy, TenantClaim claim)
    {
        var paths = new TenantPaths(Collect, WithEnvironment);
        var variables = paths.Map(TenantVariables.All.ToDictionary(
            name => name, name => copy.Environment.GetValueOrDefault(name) ?? Variable(name) ?? ""));
        if (variables.GetValueOrDefault(Variables.RestoreFile) is { } file && _files.TryGetValue(file, out var restore))
        {
            try
            {
                _files[file] = ByteString.CopyFromUtf8(paths.Map(RestoreDocument.Parse(restore.Span)).ToJson());
            }
            catch (JsonException e)
            {
                throw new CliException($"{file} cannot be read: {e.Message}");
            }
        }

        return new TenantOrder
        {
            Id = claim.Id,
            Run = claim.Run,
            Owner = claim.Owner,
            QuotaBytes = (ulong)copy.QuotaBytes,
            Variables = { variables },
            Files = { _files },
        };
    }

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is [_, ..] value ? value : null;

    private static string With(string url, string parameter, string? value) => value is null || TenantPaths.Has(url, parameter) ? url
        : $"{url}{(url.Contains('?') ? '&' : '?')}{parameter}={Uri.EscapeDataString(value)}";

    /// <summary>Adds a file, or the key files in a folder, to the order. A missing file is left out, so the tenant lacks it too.</summary>
    private string Collect(string path)
    {
        path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        string[] known = [.. S3Keys, .. AzureKeys, "tls.crt", "tls.key", "ca.crt"];
        foreach (string file in path == EnvironmentKeys ? [] : known.Select(name => $"{path}/{name}").Append(path).Where(File.Exists))
        {
            _files[file] = ByteString.CopyFrom(File.ReadAllBytes(file));
        }

        return path;
    }

    /// <summary>Adds the environment's endpoint, region and access keys to an object store's URL, unless the URL has its own.</summary>
    private string WithEnvironment(string url)
    {
        if (TenantPaths.IsFolder(url))
        {
            return url;
        }

        bool isS3 = url.StartsWith("s3:", StringComparison.OrdinalIgnoreCase);
        url = (isS3 ? S3Settings : []).Aggregate(url, (so, setting) => With(so, setting.Parameter, Variable(setting.Variable)));
        string[] keys = TenantPaths.Has(url, "credentials") ? [] : isS3 ? S3Keys : AzureKeys;
        if (keys is [var first, ..] && Variable(first) is null)
        {
            throw new CliException(
                "In a storage pool, an archive needs keys of its own", $"start the cluster with {first} set, or add credentials=/FOLDER.");
        }

        foreach (string key in keys)
        {
            _files[$"{EnvironmentKeys}/{key}"] = ByteString.CopyFromUtf8(Variable(key) ?? "");
        }

        return With(url, "credentials", EnvironmentKeys);
    }
}
