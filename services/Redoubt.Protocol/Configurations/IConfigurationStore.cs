using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>The issuer's durable record of one volume's newest configuration. It is kept outside storage.</summary>
public interface IConfigurationStore
{
    /// <summary>The record; null: there is none.</summary>
    Task<VolumeConfiguration?> ReadAsync(CancellationToken cancellation);

    /// <summary>Replaces the record durably, by compare-and-swap.</summary>
    /// <param name="generation">Of the record that was read; 0: there was none.</param>
    /// <param name="configuration">The new record. It has the same generation if only its sightings are new.</param>
    /// <returns>False when the record has changed since.</returns>
    Task<bool> TryReplaceAsync(ulong generation, VolumeConfiguration configuration, CancellationToken cancellation);
}
