using System.Text.Json;
using Redoubt.Control.Resources;
using Redoubt.Wal;

namespace Redoubt.Operator.Planning;

/// <summary>A moment in an archive, in the words of <c>Redoubt.Storage locate</c>.</summary>
internal sealed record FoundMoment(string Volume, FoundMoment.Place Archive, string Lsn, string? Time, int PgVersion, int Groups)
{
    /// <returns>Null when it is something else.</returns>
    public static FoundMoment? Read(string? message)
    {
        try
        {
            return string.IsNullOrEmpty(message) ? null : JsonSerializer.Deserialize<FoundMoment>(message, JsonSerializerOptions.Web);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>What is kept of it.</summary>
    public RestoreStatus ToStatus() => new() { VolumeId = Volume, Lsn = Lsn, Time = Time, Base = new Lsn(Archive.Base).ToString() };

    /// <param name="Base">LSN of the base to begin with.</param>
    internal sealed record Place(ulong Base);
}
