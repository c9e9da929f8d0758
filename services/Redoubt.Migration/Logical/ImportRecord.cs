using System.Text.Json;
using System.Text.Json.Serialization;
using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Migration.Servers;
using Redoubt.Postgres;
using Redoubt.Postgres.Queries;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>
/// The state of the cluster's last logical import or export, as JSON in the comment on the tablespace <c>pg_global</c>
/// (docs/decisions/0191). Every role can read it, so it holds no secret.
/// </summary>
internal sealed partial class ImportRecord
{
    private const string Mark = "redoubt import ", FirstFormat = Mark + "1 ", Format = Mark + "2 ";

    public required string Id { get; set; }

    public bool ClusterIsSource { get; set; }

    public bool IsReversed { get; set; }

    public bool HasReverse { get; set; }

    public Stage Stage { get; set; }

    public List<DatabaseRecord> Databases { get; set; } = [];

    /// <summary>The roles that the import has created on the target; null until that is known.</summary>
    public List<string>? Roles { get; set; }

    public bool HasRoles { get; set; }

    public long BytesTotal { get; set; }

    public long BytesCopied { get; set; }

    public List<string> Warnings { get; set; } = [];

    public string? Refusal { get; set; }

    /// <summary>The <see cref="ImportRun.RequestOf"/> that <see cref="Refusal"/> answers.</summary>
    public string? Refused { get; set; }

    public ImportFailure? Failure { get; set; }

    /// <summary>All that the user has left out so far.</summary>
    public List<string>? Skip { get; set; }

    /// <summary>What the user asked to leave out when it was too late.</summary>
    public List<string>? DeclinedSkip { get; set; }

    public ImportVerification? Verification { get; set; }

    /// <summary>When the source was locked, in Unix milliseconds.</summary>
    public long LockedAtMs { get; set; }

    public long? PauseMs { get; set; }

    [JsonIgnore]
    public bool HasEnded => Stage == Stage.Cancelled || (Stage == Stage.Released && !HasReverse);

    [JsonIgnore]
    public ImportMilestone Milestone => MilestoneOf(Stage, IsReversed, HasReverse);

    /// <summary>Reads the record; null when the cluster has none.</summary>
    /// <exception cref="CliException">It is of a newer release.</exception>
    public static async Task<ImportRecord?> LoadAsync(NpgsqlConnection cluster, CancellationToken cancellation) =>
        await ReadAsync(cluster, "pg_global", cancellation) is { } json
            ? JsonSerializer.Deserialize(json, Json.Default.ImportRecord) : null;

    /// <summary>
    /// Waits for saves that are under way. A commit that waits for storage cannot be cancelled, so an abandoned save can still take effect.
    /// </summary>
    public static async Task AwaitWritersAsync(NpgsqlConnection cluster, CancellationToken cancellation)
    {
        const string IsWritten = """
            SELECT EXISTS (SELECT FROM pg_locks JOIN pg_tablespace t ON (classid, objid) = (t.tableoid, t.oid)
              WHERE spcname = 'pg_global' AND mode = 'ShareUpdateExclusiveLock')
            """;
        while (await cluster.ScalarAsync<bool>(IsWritten, cancellation))
        {
            await Task.Delay(50, cancellation);
        }
    }

    /// <summary>The schema digests by database, and the carried facts of roles. They are large, so they have their own comment.</summary>
    public static async Task<Dictionary<string, string>> LoadDigestsAsync(NpgsqlConnection cluster, CancellationToken cancellation) =>
        Decode(await ReadAsync(cluster, "pg_default", cancellation) ?? "{}");

    /// <summary>Saves the digests; null removes them.</summary>
    public static Task SaveDigestsAsync(NpgsqlConnection cluster, Dictionary<string, string>? digests, CancellationToken cancellation) =>
        WriteAsync(cluster, "pg_default", digests is null ? null : Encode(digests), cancellation);

    public static string Encode(Dictionary<string, string> map) => JsonSerializer.Serialize(map, Json.Default.DictionaryStringString);

    public static Dictionary<string, string> Decode(string json) => JsonSerializer.Deserialize(json, Json.Default.DictionaryStringString)!;

    public Task SaveAsync(NpgsqlConnection cluster, CancellationToken cancellation) =>
        WriteAsync(cluster, "pg_global", JsonSerializer.Serialize(this, Json.Default.ImportRecord), cancellation);

    private static async Task<string?> ReadAsync(NpgsqlConnection cluster, string tablespace, CancellationToken cancellation)
    {
        string? text = await cluster.ScalarAsync<string>(
            "SELECT shobj_description(oid, 'pg_tablespace') FROM pg_tablespace WHERE spcname = $1", cancellation, tablespace);
        if (text?.StartsWith(Mark, StringComparison.Ordinal) != true)
        {
            return null;
        }

        return text[..Math.Min(text.Length, Format.Length)] is FirstFormat or Format
            ? text[Format.Length..]
            : throw new CliException("The cluster's import was recorded by a newer release", "go on with that release.");
    }

    // The JSON is ASCII, so it reads the same from a database of any encoding.
    private static Task WriteAsync(NpgsqlConnection cluster, string tablespace, string? json, CancellationToken cancellation) =>
        cluster.RunAsync(
            $"COMMENT ON TABLESPACE {tablespace} IS {(json is null ? "NULL" : "E" + Quote.Literal(Format + json.Replace("\\", @"\\")))}",
            cancellation);

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        UseStringEnumConverter = true)]
    [JsonSerializable(typeof(ImportRecord))]
    [JsonSerializable(typeof(Dictionary<string, string>))]
    private sealed partial class Json : JsonSerializerContext;
}
