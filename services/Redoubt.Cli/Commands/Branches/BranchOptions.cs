using System.Globalization;
using System.Text.RegularExpressions;
using Redoubt.Control.Values;
using Redoubt.Local.Requests;
using Redoubt.Wal;

namespace Redoubt.Cli.Commands.Branches;

/// <summary>Parses the points in time and the sizes in a branch's options. A bad value is a usage error.</summary>
internal static partial class BranchOptions
{
    private const long SmallestSize = 16 << 20;
    private const long LargestSize = 1L << 50;

    public static BranchPoint? ReadPoint(string? text)
    {
        if (text is null)
        {
            return null;
        }

        if (Lsn.TryParse(text, out var lsn))
        {
            return new BranchPoint(Lsn: lsn.Value);
        }

        // A text such as "yesterday" may be a time or a snapshot's name. Both are sent, and an existing snapshot wins.
        string? snapshot = text.All(c => c == '-' || char.IsAsciiDigit(c) || char.IsAsciiLetterLower(c)) ? text : null;
        try
        {
            var now = DateTimeOffset.FromUnixTimeMilliseconds(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() + 1);
            var time = PastTime.Parse("--at", text, now);
            long unixUs = (time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
            return new BranchPoint(Snapshot: snapshot, UnixUs: time == now ? BranchPoint.Now : unixUs);
        }
        catch (CliException) when (snapshot is not null)
        {
            return new BranchPoint(Snapshot: snapshot);
        }
    }

    /// <summary>Reads a size. Units are powers of 1024, as in PostgreSQL.</summary>
    public static long? ReadSize(string? text, string option = "--max-size")
    {
        if (text is null)
        {
            return null;
        }

        if (SizePattern().Match(text) is not { Success: true } size)
        {
            throw CliException.Usage($"{option} {UserText.Quote(text)} is not a size", "write one such as 500MiB or 20GiB.");
        }

        // K shifts by 10 bits, M by 20, G by 30 and T by 40.
        int shift = 10 * ("KMGT".IndexOf(char.ToUpperInvariant(size.Groups[2].Value[0]), StringComparison.Ordinal) + 1);
        double bytes = double.Parse(size.Groups[1].Value, CultureInfo.InvariantCulture) * (1L << shift);
        if (bytes is < SmallestSize or > LargestSize)
        {
            throw CliException.Usage(
                $"{option} {UserText.Quote(text)} is not possible", $"use {SmallestSize >> 20}MiB to {LargestSize >> 40}TiB.");
        }

        return (long)bytes;
    }

    [GeneratedRegex(@"^ *([0-9]{1,20}(?:\.[0-9]{1,9})?) *([kmgt])i?b? *\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SizePattern();
}
