using System.Text.Json;
using System.Text.Json.Serialization;
using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>The text that an <see cref="IConfigurationStore"/> keeps.</summary>
/// <param name="Format">Of this text.</param>
/// <param name="Volume">Volume id.</param>
/// <param name="Configuration">The newest that was issued.</param>
public sealed record IssuerRecord(int Format, string Volume, StoredConfiguration Configuration)
{
    /// <summary>The format that this program writes, and the newest that it reads.</summary>
    public const int CurrentFormat = 1;

    /// <summary>Encodes a volume's configuration.</summary>
    public static string Encode(string volume, VolumeConfiguration configuration) => JsonSerializer.Serialize(
        new IssuerRecord(CurrentFormat, volume, StoredConfiguration.Of(configuration)), IssuerRecordJson.Default.IssuerRecord);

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
                : record.Volume == volume ? record.Configuration.ToMessage() : null;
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
