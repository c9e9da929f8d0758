using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>The text that an <see cref="IConfigurationStore"/> keeps.</summary>
/// <param name="Configuration">The newest that was issued.</param>
public sealed record IssuerRecord(int Format, string Volume, StoredConfiguration Configuration)
{
    /// <summary>The newest format: of a volume whose copies do not all hold every page.</summary>
    public const int CurrentFormat = 3;

    /// <summary>Of a volume that was restored from older disks. An earlier issuer would forget that.</summary>
    private const int FormatWithRestore = 2;

    /// <summary>Of every other volume, which release 0.2.0 reads.</summary>
    private const int FormatWithoutRestore = 1;

    /// <summary>How far the members' disks have come; null: nothing is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<StoredSighting>? Seen { get; init; }

    /// <summary>Encodes a volume's configuration.</summary>
    public static string Encode(string volume, VolumeConfiguration configuration) => JsonSerializer.Serialize(
        new IssuerRecord(
            configuration.IsDivided() ? CurrentFormat : configuration.Restored == 0 ? FormatWithoutRestore : FormatWithRestore,
            volume,
            StoredConfiguration.Of(configuration))
        {
            Seen = configuration.Seen.Count == 0 ? null : [.. configuration.Seen.Select(StoredSighting.Of)],
        },
        IssuerRecordJson.Default.IssuerRecord);

    /// <summary>Decodes a record.</summary>
    /// <returns>Null when there is none, or it is another volume's.</returns>
    /// <exception cref="InvalidDataException">It is damaged, or of a newer format.</exception>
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
            return record.Format > CurrentFormat
                ? throw new InvalidDataException($"the membership record has format {record.Format}; use a newer release")
                : record.Volume != volume ? null
                : record.Configuration.ToMessage().WithSightings((record.Seen ?? []).OfType<StoredSighting>().Select(s => s.ToMessage()));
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
