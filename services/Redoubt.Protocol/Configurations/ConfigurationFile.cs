using System.Text;
using Redoubt.Processes;
using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>Keeps the issuer's record in a file. The caller must ensure that only one process writes it.</summary>
/// <param name="volume">Volume id. A record of another volume counts as none.</param>
public sealed class ConfigurationFile(string path, string volume) : IConfigurationStore
{
    public Task<VolumeConfiguration?> ReadAsync(CancellationToken cancellation) => Task.FromResult(Read());

    public Task<bool> TryReplaceAsync(ulong generation, VolumeConfiguration configuration, CancellationToken cancellation)
    {
        if ((Read()?.Generation ?? 0) != generation)
        {
            return Task.FromResult(false);
        }

        WholeFile.Replace(path, Encoding.UTF8.GetBytes(IssuerRecord.Encode(volume, configuration)), isDurable: true);
        return Task.FromResult(true);
    }

    private VolumeConfiguration? Read() => IssuerRecord.Decode(volume, File.Exists(path) ? File.ReadAllText(path) : null);
}
