using System.Diagnostics;
using Amazon.Runtime;
using Redoubt.Processes;

namespace Redoubt.Archive.Stores;

/// <summary>Keys of S3 in a folder, a file each with the name of its AWS variable, as a mounted Secret has them. What changes is in force
/// within a second.</summary>
/// <param name="folder">With <c>AWS_ACCESS_KEY_ID</c>, <c>AWS_SECRET_ACCESS_KEY</c> and perhaps <c>AWS_SESSION_TOKEN</c>.</param>
internal sealed class FileCredentials(string folder) : AWSCredentials
{
    /// <summary>A restore makes thousands of requests a second, and reading the files is a third of the cost of one.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(1);
    private volatile Reading? _last;

    /// <inheritdoc/>
    /// <exception cref="AmazonClientException">A file is missing or empty.</exception>
    public override ImmutableCredentials GetCredentials()
    {
        if (_last is { } last && Stopwatch.GetElapsedTime(last.At) < KeptFor)
        {
            return last.Keys;
        }

        var keys = new ImmutableCredentials(Required("AWS_ACCESS_KEY_ID"), Required("AWS_SECRET_ACCESS_KEY"), Read("AWS_SESSION_TOKEN"));
        _last = new Reading(keys, Stopwatch.GetTimestamp());
        return keys;
    }

    private string Required(string name) => Read(name) ?? throw new AmazonClientException($"there are no credentials: {name} is missing or empty");

    private string? Read(string name) => Read(folder, name);

    /// <summary>A key of a mounted Secret; null: it is missing, empty or unreadable.</summary>
    public static string? Read(string folder, string name) =>
        TextFile.TryRead(Path.Combine(folder, name))?.Trim() is { Length: > 0 } value ? value : null;

    private sealed record Reading(ImmutableCredentials Keys, long At);
}
