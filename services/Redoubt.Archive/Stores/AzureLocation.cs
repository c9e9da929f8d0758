using System.Text.RegularExpressions;

namespace Redoubt.Archive.Stores;

/// <summary>A parsed <c>azure://account/container/prefix?endpoint=URL&amp;credentials=/folder&amp;ca=/file</c>.</summary>
/// <param name="Container">The blob container, which must already exist.</param>
/// <param name="Prefix">The prefix of all object names. It is empty or ends in <c>/</c>.</param>
internal sealed partial record AzureLocation(string Account, string Container, string Prefix)
{
    /// <summary>A longer parameter name is not quoted in errors, because it may be a pasted Base64 key that ends in <c>=</c>.</summary>
    private const int LongestName = 24;

    /// <summary>The account's blob service, without a final <c>/</c>.</summary>
    public string Endpoint { get; init; } = $"https://{Account}.blob.core.windows.net";

    /// <summary>Folder with the file <c>AZURE_STORAGE_KEY</c>; null: the environment has a key or a workload identity.</summary>
    public string? Credentials { get; init; }

    /// <summary>File with CA certificates (PEM) that are trusted beside the system's; null: none.</summary>
    public string? Authorities { get; init; }

    /// <exception cref="FormatException">The URL is invalid. The message quotes no value, which might be a pasted secret.</exception>
    public static AzureLocation Parse(string url)
    {
        string[] halves = url.Split('?', 2);
        if (Place().Match(halves[0]) is not { Success: true, Groups: var found })
        {
            throw new FormatException(
                "the URL does not name an Azure container; write azure://account/container/prefix, with the account and the container "
                + "in lower case, and folders of letters, digits and -_=. that do not end in a dot");
        }

        var location = new AzureLocation(found["account"].Value, found["container"].Value, $"{found["prefix"].Value}/"[1..]);
        foreach (string part in halves is [_, var query] ? query.Split('&', StringSplitOptions.RemoveEmptyEntries) : [])
        {
            string[] pair = part.Split('=', 2);
            string value = pair is [_, var escaped] ? Uri.UnescapeDataString(escaped) : "";
            location = pair[0] switch
            {
                "endpoint" when Uri.TryCreate(value, UriKind.Absolute, out var uri)
                    && uri is { Scheme: "http" or "https", Query: "", Fragment: "", UserInfo: "" } =>
                    location with { Endpoint = value.TrimEnd('/') },
                "endpoint" => throw new FormatException(
                    "the endpoint is not a URL without a query or a login; write one such as https://account.blob.core.usgovcloudapi.net"),
                "credentials" when value.StartsWith('/') => location with { Credentials = value },
                "ca" when value.StartsWith('/') => location with { Authorities = value },
                var name => throw new FormatException(
                    (name.Length <= LongestName && value.Length > 1 ? $"the parameter '{name}'" : "a parameter")
                    + " is not valid for Azure; after the ? write endpoint=URL, credentials=/FOLDER or ca=/FILE"),
            };
        }

        return location;
    }

    // As in the CRD. Azure advises against a dot at the end of a segment, and ".." would lead into another container.
    [GeneratedRegex(
        @"^azure://(?<account>[a-z0-9]{3,24})/(?<container>[a-z0-9][-a-z0-9]{1,61}[a-z0-9])"
        + @"(?<prefix>(/[-A-Za-z0-9_.=]*[-A-Za-z0-9_=])*)/?\z")]
    private static partial Regex Place();
}
