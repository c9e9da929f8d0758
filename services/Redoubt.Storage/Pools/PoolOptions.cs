using Redoubt.Archive;
using Redoubt.Control.Environments;
using Redoubt.Processes;
using Redoubt.Protocol.Tls;

namespace Redoubt.Storage.Pools;

/// <summary>The checked settings of a node of a storage pool. See docs/reference/configuration.md.</summary>
internal sealed record PoolOptions : NodeOptions
{
    private const int BusyTenants = 4;

    /// <summary>The pool's id. The pool's certificates have it in place of a volume id.</summary>
    public required string Pool { get; init; }

    public required TlsIdentity Tls { get; init; }

    /// <summary>Encrypts the stored orders, which contain the tenants' keys.</summary>
    public required ObjectSeal Seal { get; init; }

    /// <summary>The folder for the unencrypted files of the running tenants, which come from their orders.</summary>
    public required string RunDir { get; init; }

    /// <summary>If true, tenants may use folders on this node as archives.</summary>
    public bool AllowsFolders { get; init; }

    /// <exception cref="ConfigurationException">A value is missing or wrong.</exception>
    public static PoolOptions Read(Settings settings)
    {
        string pool = Guid.TryParse(settings.Required(Variables.StoragePool), out var id) && settings.Optional(Variables.Volume) is null
            ? id.ToString("D")
            : throw new ConfigurationException($"{Variables.StoragePool} must be a UUID, and excludes {Variables.Volume}.");
        try
        {
            return WithSettings(settings, new PoolOptions
            {
                Pool = pool,
                Name = settings.Required(Variables.Name),
                DataDir = Path.GetFullPath(settings.Required(Variables.DataDir)),
                Listen = settings.EndPoint(Variables.Listen),
                HttpListen = settings.EndPoint(Variables.HttpListen),
                Tls = TlsIdentity.Open(settings.Required(Variables.TlsDir), pool),
                Seal = ObjectSeal.FromFile(settings.Required(Variables.StoragePoolKeyFile)),
                RunDir = Path.GetFullPath(settings.Required(Variables.StoragePoolRunDir)),
                AllowsFolders = settings.Number(Variables.StoragePoolFolders, 0, 1, 0) == 1,
                ActiveSegments = BusyTenants,
            });
        }
        catch (Exception e) when (e is TlsFilesException or FormatException or IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException($"The pool's certificate or key cannot be used: {e.Message.TrimEnd('.')}.");
        }
    }
}
