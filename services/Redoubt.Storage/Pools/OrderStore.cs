using System.Text.Json;
using System.Text.Json.Serialization;
using Google.Protobuf;
using Redoubt.Archive;
using Redoubt.Control.Environments;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Tenants;

namespace Redoubt.Storage.Pools;

/// <summary>Stores the encrypted orders and the tombstones of a pool node's tenants. All changes are durable.</summary>
internal sealed partial class OrderStore
{
    /// <summary>The format of <c>node.json</c> and <c>tenant.json</c>.</summary>
    private const int Format = 1;

    private readonly ObjectSeal _seal;
    private readonly ILogger _logger;

    /// <exception cref="ConfigurationException">The data directory is not this node's, or the key is not its own.</exception>
    public OrderStore(PoolOptions options, ILogger logger)
    {
        (_seal, _logger, Folders) = (options.Seal, logger, new TenantFolders(options.DataDir));
        var own = new NodeFile(Format, options.Pool, options.Name, _seal.NameOf("node.json"u8));
        string path = Path.Combine(options.DataDir, "node.json");
        if (Objection(path, own) is { } why)
        {
            throw new ConfigurationException($"{options.DataDir} cannot be used: {why}.");
        }

        Directory.CreateDirectory(Folders.Tenants);
        Directory.CreateDirectory(Folders.Tombstones);
        if (!File.Exists(path))
        {
            WholeFile.Replace(path, JsonSerializer.SerializeToUtf8Bytes(own, Json.Default.NodeFile), isDurable: true);
        }
    }

    public TenantFolders Folders { get; }

    /// <exception cref="InvalidDataException">The order is missing, damaged or of a newer format.</exception>
    public TenantOrder Read(TenantId id)
    {
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllBytes(Folders.OrderOf(id)), Json.Default.TenantFile) is { Format: Format } file
                ? TenantOrder.Parser.ParseFrom(_seal.Open(NameOf(id), file.Order).Span)
                : throw new JsonException($"it does not have format {Format}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException or ArchiveException)
        {
            throw new InvalidDataException($"{Folders.OrderOf(id)} cannot be read, so the tenant waits for its cluster: {e.Message}", e);
        }
    }

    public void Write(TenantOrder order)
    {
        Directory.CreateDirectory(Folders.DataOf(order.Id));
        var file = new TenantFile(Format, _seal.Seal(NameOf(order.Id), order.ToByteArray()));
        WholeFile.Replace(Folders.OrderOf(order.Id), JsonSerializer.SerializeToUtf8Bytes(file, Json.Default.TenantFile), isDurable: true);
        NativeIo.SyncDirectory(Folders.Tenants);
    }

    public bool IsDeleted(TenantId id) => Directory.Exists(Folders.TombstoneOf(id));

    /// <summary>One rename takes the data away and leaves the tombstone.</summary>
    public void Delete(TenantId id)
    {
        string tombstone = Folders.TombstoneOf(id);
        if (Directory.Exists(Folders.Of(id)))
        {
            Directory.Move(Folders.Of(id), IsDeleted(id) ? Path.Combine(tombstone, $"{Guid.NewGuid()}") : tombstone);
            _logger.TenantDeleted(id.Volume, id.Placement);
        }

        Directory.CreateDirectory(tombstone);
        NativeIo.SyncDirectory(Folders.Tombstones);
        NativeIo.SyncDirectory(Folders.Tenants);
        Empty(tombstone);
    }

    /// <summary>Finishes the deletions that an earlier process began.</summary>
    public void EmptyTombstones() => Array.ForEach(Directory.GetDirectories(Folders.Tombstones), Empty);

    /// <summary>Returns the size of a tenant that is not open, or 0 if its files cannot be listed.</summary>
    public long BytesOf(TenantId id)
    {
        try
        {
            return new DirectoryInfo(Folders.DataOf(id)).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    private static string NameOf(TenantId id) => $"{id.Volume}/{id.Placement}";

    private static string? Objection(string path, NodeFile own)
    {
        try
        {
            return (File.Exists(path) ? JsonSerializer.Deserialize(File.ReadAllBytes(path), Json.Default.NodeFile) : own) switch
            {
                _ when Directory.Exists(Path.Combine(Path.GetDirectoryName(path)!, "group-0")) => "it is a dedicated storage process's",
                not { Format: Format } => $"its node.json does not have format {Format}; use the release that wrote it",
                var other when (other.Pool, other.Name) != (own.Pool, own.Name) => $"it belongs to {other.Name} of pool {other.Pool}",
                var other when other.Key != own.Key => $"it is encrypted with another key than {Variables.StoragePoolKeyFile} has",
                _ => null,
            };
        }
        catch (JsonException e)
        {
            return $"its node.json is damaged ({e.Message}); delete that file if the folder is this node's";
        }
    }

    private void Empty(string tombstone)
    {
        try
        {
            Array.ForEach(Directory.GetFiles(tombstone), File.Delete);
            Array.ForEach(Directory.GetDirectories(tombstone), folder => Directory.Delete(folder, recursive: true));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _logger.FolderLeft(tombstone, e.Message);
        }
    }

    private sealed record NodeFile(int Format, string Pool, string Name, string Key);

    private sealed record TenantFile(int Format, byte[] Order);

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectRequiredConstructorParameters = true,
        RespectNullableAnnotations = true)]
    [JsonSerializable(typeof(NodeFile))]
    [JsonSerializable(typeof(TenantFile))]
    private sealed partial class Json : JsonSerializerContext;
}
