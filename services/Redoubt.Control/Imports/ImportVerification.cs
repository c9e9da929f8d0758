using System.Text.Json.Serialization;

namespace Redoubt.Control.Imports;

/// <summary>The result of comparing every row. Source and target are equal when there is no problem and no difference.</summary>
public sealed record ImportVerification
{
    /// <summary>The <see cref="ImportOrder.VerifyRequest"/> that it answers; null for the one that a cutover runs.</summary>
    [JsonPropertyName("request")] public string? Request { get; init; }

    /// <summary>Why nothing could be compared, as before the copy has ended; otherwise null.</summary>
    [JsonPropertyName("problem")] public string? Problem { get; init; }

    [JsonPropertyName("tables")] public long Tables { get; init; }

    [JsonPropertyName("rows")] public long Rows { get; init; }

    /// <summary>Tables that were being written. A row whose key keeps changing can escape there, until the cutover.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    [JsonPropertyName("changingTables")] public long ChangingTables { get; init; }

    /// <summary>A sentence for each of the first differences, with database, table and key.</summary>
    [JsonPropertyName("differences")] public IReadOnlyList<string> Differences { get; init; } = [];
}
