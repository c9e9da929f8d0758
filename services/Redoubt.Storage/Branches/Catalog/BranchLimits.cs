using System.Text;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Branches.Catalog;

/// <summary>Validates branch requests against the limits in docs/reference/limits.md.</summary>
internal static class BranchLimits
{
    /// <summary>The most branches of one root, including deleted ones that are kept for their children.</summary>
    public const int Count = 2000;

    /// <summary>The most levels of branches below the root. It is limited because a page read may go through every ancestor.</summary>
    public const int Depth = 8;

    public const long DefaultBytes = 10L << 30;

    private const int OwnerBytes = 512;
    private const int QuotedChars = 80;

    private static readonly long LatestUnixMs = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Makes the checks that do not need the catalog.</summary>
    public static void Validate(CreateBranchRequest request)
    {
        Require(BranchName.IsValid(request.Name), $"{Quote(request.Name)} is not a valid branch name; {BranchName.Rule}");
        Require(
            Guid.TryParseExact(request.Volume, "D", out var id) && id.ToString("D") == request.Volume,
            $"{Quote(request.Volume)} is not a valid volume id; use a new UUID in lower case");
        Require(
            request.Volume != request.Root && request.Volume != request.ParentVolume && request.Volume != request.Replaces,
            $"volume {request.Volume} exists already; use a new UUID");
        Require(Encoding.UTF8.GetByteCount(request.Owner) <= OwnerBytes, $"the owner of a branch has at most {OwnerBytes} bytes");
        Require(
            request.AtCase != CreateBranchRequest.AtOneofCase.UnixUs || (request.UnixUs >= 0 && request.UnixUs / 1000 <= LatestUnixMs),
            $"{request.UnixUs} is not a time in microseconds since 1970");
        Require(
            request.PgVersion == 0 || Enum.IsDefined((PgVersion)request.PgVersion),
            $"this release does not run PostgreSQL {request.PgVersion}; name one of "
            + string.Join(", ", Enum.GetValues<PgVersion>().Select(version => (int)version)));
        _ = BytesOf(request.MaxBytes);
    }

    /// <exception cref="SnapshotException">No branch can be backed up, or the script's id is malformed.</exception>
    public static void RequireBackup(VolumeOptions options, string lastScript)
    {
        Require(lastScript.Length == 0 || Guid.TryParseExact(lastScript, "D", out _), $"{Quote(lastScript)} is not the id of a script");
        Require(options.Tenant.Archive is not null, "the cluster has no archive, which a branch's backup needs; give it one first");
    }

    /// <summary>Converts a request's size limit, in which 0 stands for <see cref="DefaultBytes"/>.</summary>
    public static long BytesOf(ulong maxBytes)
    {
        Require(maxBytes <= long.MaxValue, $"the size limit of a branch is at most {long.MaxValue} bytes");
        return maxBytes == 0 ? DefaultBytes : (long)maxBytes;
    }

    /// <exception cref="SnapshotException">The expiry is no time, or is not in the future.</exception>
    public static void RequireFuture(long expiresUnixMs, long nowUnixMs)
    {
        Require(
            expiresUnixMs >= 0 && expiresUnixMs <= LatestUnixMs, $"the expiry {expiresUnixMs} is not a time in milliseconds since 1970");
        Require(
            expiresUnixMs == 0 || expiresUnixMs > nowUnixMs,
            $"the expiry {DateTimeOffset.FromUnixTimeMilliseconds(expiresUnixMs):u} is in the past; name a later one, or none");
    }

    /// <summary>Quotes a caller's text for an error message, shortened and without control characters.</summary>
    public static string Quote(string text) =>
        $"'{string.Concat(text.Take(QuotedChars).Select(c => char.IsControl(c) ? '?' : c))}{(text.Length > QuotedChars ? "..." : "")}'";

    /// <summary>Refuses the request as malformed unless the condition holds.</summary>
    public static void Require(bool condition, string sentence)
    {
        if (!condition)
        {
            throw new SnapshotException(Refusal.Malformed, sentence);
        }
    }
}
