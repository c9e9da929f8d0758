using System.Buffers.Text;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace Redoubt.Local.Manifests;

/// <summary>A Secret in a manifest's file, read as the API server does, but only as far as it is used. No message shows a value.</summary>
internal sealed partial class ManifestSecret(string file, ManifestNode written)
{
    private static readonly string[] Fields = ["apiVersion", "kind", "metadata", "type", "immutable", "data", "stringData"];

    public string Name => written.At("metadata.name")?.Text ?? "";

    /// <summary>The keys of <c>data</c> and <c>stringData</c>.</summary>
    public IEnumerable<string> Keys => (written["data"]?.Fields?.Keys ?? Enumerable.Empty<string>())
        .Union(written["stringData"]?.Fields?.Keys ?? Enumerable.Empty<string>());

    private string? Namespace => written.At("metadata.namespace")?.Text;

    /// <summary>Whether this is a valid name for a Secret. Such a name is also safe as a folder's name.</summary>
    public static bool IsName(string name) => NamePattern().IsMatch(name);

    /// <summary>The Secret of that name in the cluster's namespace; null: the file has none.</summary>
    /// <exception cref="CliException">The file has two, or the API server would refuse it.</exception>
    public static ManifestSecret? Find(Manifest manifest, string name) => manifest.Secrets
        .Where(secret => secret.Name == name
            && (secret.Namespace is null || manifest.Written.At("metadata.namespace") is not { } own || own.Text == secret.Namespace))
        .ToList() switch
    {
        [] => null,
        [var one] => one.Admitted(),
        [_, var second, ..] => throw second.Refusal(null, "is in the file twice; remove one of the two"),
    };

    /// <summary>The value of a key; null if it is missing. <c>stringData</c> takes precedence over <c>data</c>.</summary>
    public string? Optional(string key)
    {
        if (Entry(key) is not { } entry)
        {
            return null;
        }

        string text = entry.Value is null ? "" : entry.Value as string ?? throw Refusal(key, "is not a string; put the value in quotes");
        if (entry == written["stringData"]?.Fields?.GetValueOrDefault(key))
        {
            return text;
        }

        return Base64.IsValid(text) && Convert.FromBase64String(text) is var bytes && Utf8.IsValid(bytes) && !bytes.Contains((byte)0)
            ? Encoding.UTF8.GetString(bytes)
            : throw Refusal(key, "is not base64 of UTF-8 text; encode the value with base64, or write it under stringData");
    }

    /// <exception cref="CliException">The key is missing, or its value is empty or no text.</exception>
    public string Required(string key) => Optional(key) switch
    {
        null => throw Refusal(null, $"has no key {key}; add it under data or stringData"),
        var text when text.AsSpan().Trim("\r\n").IsEmpty => throw Refusal(key, "is empty; write the value, in quotes"),
        var text => text,
    };

    /// <summary>The refusal of a key's value, or of the Secret, with its line.</summary>
    public CliException Refusal(string? key, string problem) => ManifestError.Refusal(
        file,
        ((key is null ? null : Entry(key)) ?? written).Line,
        $"{(key is null ? "" : $"{key} of ")}the Secret {ManifestNode.Show(Name)} {problem}");

    private ManifestNode? Entry(string key) =>
        written["stringData"]?.Fields?.GetValueOrDefault(key) ?? written["data"]?.Fields?.GetValueOrDefault(key);

    private ManifestSecret Admitted()
    {
        string? problem = written switch
        {
            _ when written["apiVersion"]?.Text != "v1" => "needs apiVersion: v1; write that",
            _ when !IsName(Name) => "has a name that Kubernetes refuses; use lower-case letters, digits, '-' and '.'",
            _ when written.Fields!.Keys.Except(Fields).FirstOrDefault() is { } unknown =>
                $"has the unknown field {ManifestNode.Show(unknown)}; write values under data or stringData, decrypted",
            _ when written["data"] is { Fields: null } || written["stringData"] is { Fields: null } =>
                "has data or stringData that is not a mapping; write KEY: VALUE below it",
            _ => null,
        };
        return problem is null ? this : throw Refusal(null, problem);
    }

    [GeneratedRegex(@"^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?\z")]
    private static partial Regex NamePattern();
}
