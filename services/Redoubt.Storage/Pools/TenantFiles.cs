using System.Text;
using System.Text.Json;
using Redoubt.Control.Environments;
using Redoubt.Control.Pools;
using Redoubt.Control.Restores;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Pools;

/// <summary>
/// Turns an order into a tenant's settings and files. Every path in the order is moved below the tenant's own folder, as in a chroot, so
/// that no order can reach the keys of the node or of another tenant.
/// </summary>
internal sealed class TenantFiles(PoolOptions node, string volume)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly string _root = Path.Combine(node.RunDir, volume);

    private TenantPaths Paths => new(Confine, RequireOwnAccess);

    /// <exception cref="ConfigurationException">The order asks for what no tenant may have.</exception>
    public void Check(TenantOrder order) => _ = (VariablesOf(order), FilesOf(order));

    /// <summary>Replaces the files that have changed, each in one step: the tenant may be reading them.</summary>
    public void Write(TenantOrder order)
    {
        var files = FilesOf(order);
        Directory.CreateDirectory(node.RunDir, OwnerOnly);
        Directory.CreateDirectory(_root, OwnerOnly);

        // The restore file is written last, after the files that it names.
        foreach (var (path, contents) in files.OrderBy(file => file.Key == RestoreFileOf(order)))
        {
            if (!File.Exists(path) || !File.ReadAllBytes(path).AsSpan().SequenceEqual(contents))
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                WholeFile.Replace(path, contents);
            }
        }

        Directory.GetFiles(_root, "*", SearchOption.AllDirectories).Except(files.Keys).ToList().ForEach(File.Delete);
    }

    public void Remove()
    {
        if (Directory.Exists(_root))
        {
            Directory.Delete(_root, recursive: true);
        }
    }

    /// <summary>Reads the order's variables as a dedicated process reads its own. Its files must have been written.</summary>
    /// <exception cref="ConfigurationException">A value is missing or wrong.</exception>
    public TenantOptions OptionsOf(TenantOrder order, Func<long> quotaBytes)
    {
        var variables = VariablesOf(order);
        variables[Variables.Volume] = volume;
        variables[Variables.DataDir] = new TenantFolders(node.DataDir).DataOf(order.Id);
        variables[Variables.Listen] = $"{node.Listen}";
        variables[Variables.HttpListen] = $"{node.HttpListen}";
        var own = StorageOptions.Read([], variables.GetValueOrDefault);
        var seen = node with
        {
            Name = own.Name,
            ScrubsAtStart = own.ScrubsAtStart,
            RestoreBytesPerSecond = own.RestoreBytesPerSecond > 0 ? own.RestoreBytesPerSecond : node.RestoreBytesPerSecond,
            LogRetentionBytes = own.LogRetentionBytes,
        };
        return own.Tenant with { Share = new PoolShare(seen, quotaBytes) };
    }

    private Dictionary<string, string> VariablesOf(TenantOrder order) =>
        order.Variables.Keys.FirstOrDefault(name => !TenantVariables.All.Contains(name)) is { } foreign
            ? throw new ConfigurationException($"{foreign} cannot be set for one tenant of a pool")
            : Paths.Map(order.Variables);

    private string? RestoreFileOf(TenantOrder order) =>
        order.Variables.GetValueOrDefault(Variables.RestoreFile) is [_, ..] path ? Confine(path) : null;

    private Dictionary<string, byte[]> FilesOf(TenantOrder order)
    {
        var files = order.Files.ToDictionary(file => Confine(file.Key), file => file.Value.ToByteArray());
        if (RestoreFileOf(order) is { } path && files.TryGetValue(path, out byte[]? restore))
        {
            try
            {
                files[path] = Encoding.UTF8.GetBytes(Paths.Map(RestoreDocument.Parse(restore)).ToJson());
            }
            catch (JsonException e)
            {
                throw new ConfigurationException($"{Variables.RestoreFile} cannot be read: {e.Message}");
            }
        }

        return files;
    }

    private string Confine(string path) => path is ['/', _, ..] && !path.Contains('\0') && Path.GetFullPath(path.Trim()) == path
        ? _root + path
        : throw new ConfigurationException($"'{path}' is not a plain absolute path");

    /// <summary>Without keys of its own, a tenant would use the node's identity.</summary>
    private string RequireOwnAccess(string url) => (TenantPaths.IsFolder(url), TenantPaths.Has(url, "credentials")) switch
    {
        (true, _) when !node.AllowsFolders || !(url.StartsWith('/') || url.StartsWith("file:", StringComparison.OrdinalIgnoreCase)) =>
            throw new ConfigurationException("a tenant of this pool needs its archive in S3 or Azure"),
        (false, false) => throw new ConfigurationException("a tenant of a pool needs its own keys for an object store"),
        _ => url,
    };
}
