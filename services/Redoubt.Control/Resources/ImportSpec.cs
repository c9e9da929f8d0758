using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Redoubt.Control.Imports;

namespace Redoubt.Control.Resources;

/// <summary><c>spec.bootstrap.import</c> and <c>spec.export</c>: the other server, and the goal of the import or export.</summary>
public sealed partial record ImportSpec
{
    /// <summary>The key under which the Secret <see cref="SecretName"/> has the other server's URI.</summary>
    public const string UriKey = "uri";

    /// <summary>Where a compute pod has the entries of <see cref="SecretName"/> as files.</summary>
    public const string SecretFolder = "/etc/redoubt/import";

    [JsonPropertyName("secretName")] public string SecretName { get; init; } = "";

    /// <summary>An <see cref="ImportMethod"/>; null: logical.</summary>
    [JsonPropertyName("method")] public string? Method { get; init; }

    /// <summary>The databases to copy; null: all.</summary>
    [JsonPropertyName("databases")] public IList<string>? Databases { get; init; }

    /// <inheritdoc cref="ImportOrder.Skip"/>
    [JsonPropertyName("skip")] public IList<string>? Skip { get; init; }

    /// <summary>An <see cref="ImportGoal"/>; null: follow.</summary>
    [JsonPropertyName("goal")] public string? Goal { get; init; }

    /// <summary>Whether the old server follows the new one after the cutover.</summary>
    [JsonPropertyName("reverse")] public bool? Reverse { get; init; }

    /// <summary><c>host:port</c> at which the other server reaches the primary; null: the address of the cluster's Service.</summary>
    [JsonPropertyName("address")] public string? Address { get; init; }

    /// <summary>Any text. Changing it cancels an unfinished import or export, and begins a new one.</summary>
    [JsonPropertyName("id")] public string? Id { get; init; }

    /// <summary>Any text. Changing it repeats a check or a refused cutover, and resumes an import or export that has failed.</summary>
    [JsonPropertyName("request")] public string? Request { get; init; }

    /// <summary>Any text. Changing it asks for a verification.</summary>
    [JsonPropertyName("verifyRequest")] public string? VerifyRequest { get; init; }

    /// <summary>Whether a status is about this <see cref="Id"/>.</summary>
    public bool IsSubjectOf(ImportStatus? status, bool isExport) => status?.VolumeId is { } of && status.Id == OrderId(isExport, of);

    /// <summary>The volume's id makes it differ from that of any other cluster on the same server.</summary>
    public string OrderId(bool isExport, string volume) => $"{(isExport ? "export" : "import")}/{Id}/{volume}";

    /// <summary>Whether a text is a valid value for <see cref="Address"/>.</summary>
    public static bool IsAddress(string text) =>
        AddressPattern().Match(text) is { Success: true } match && ushort.TryParse(match.Groups[2].ValueSpan, out _);

    [GeneratedRegex(@"^([-A-Za-z0-9_.]+|\[[0-9A-Fa-f:.]+\]):([1-9][0-9]{0,4})\z")]
    private static partial Regex AddressPattern();
}
