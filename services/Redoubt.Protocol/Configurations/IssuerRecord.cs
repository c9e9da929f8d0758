using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>The JSON in which an <see cref="IConfigurationStore"/> keeps a volume's newest configuration.</summary>
public sealed record IssuerRecord(int Format, string Volume, StoredConfiguration Configuration)
{
    /// <summary>The newest format. It is used for a volume whose copies do not all hold every page.</summary>
    public const int CurrentFormat = 3;

    /// <summary>The format for a volume that was restored from older disks. An earlier issuer would forget the restore.</summary>
    private const int FormatWithRestore = 2;

    /// <summary>The format for every other volume. Release 0.2.0 reads it.</summary>
    private const int FormatWithoutRestore = 1;

    /// <summary>The last known version of each member's disk (see <see cref="Sightings"/>); null if none is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<StoredSighting>? Seen { get; init; }

    public static string Encode(string volume, VolumeConfiguration configuration)
    {
        int undivided = configuration.Restored == 0 ? FormatWithoutRestore : FormatWithRestore;
        var record = new IssuerRecord(configuration.IsDivided() ? CurrentFormat : undivided, volume, StoredConfiguration.Of(configuration))
        {
            Seen = configuration.Seen.Count == 0 ? null : [.. configuration.Seen.Select(StoredSighting.Of)],
        };
        return JsonSerializer.Serialize(record, IssuerRecordJson.Default.IssuerRecord);
    }

    /// <returns>Null if there is no record, or if it belongs to another volume.</returns>
    /// <exception cref="InvalidDataException">The record is damaged, or of a newer format.</exception>
    public static VolumeConfiguration? Decode(string volume, string? text)
    {
        if (text is null)
        {
            return null;
        }

        const string Remedy = "delete it, and it is rebuilt from the copies";
        try
        {
            var record = JsonSerializer.Deserialize(text, IssuerRecordJson.Default.IssuerRecord) ?? throw new JsonException("it is null");
            if (record.Format > CurrentFormat)
            {
                throw new InvalidDataException($"the membership record has format {record.Format}; use a newer release");
            }

            var seen = (record.Seen ?? []).OfType<StoredSighting>().Select(s => s.ToMessage());
            return record.Volume == volume ? record.Configuration.ToMessage().WithSightings(seen) : null;
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"the membership record is damaged ({e.Message}); {Remedy}", e);
        }
    }
}

[JsonSerializable(typeof(IssuerRecord))]
[JsonSourceGenerationOptions(
    WriteIndented = true,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
internal sealed partial class IssuerRecordJson : JsonSerializerContext;
