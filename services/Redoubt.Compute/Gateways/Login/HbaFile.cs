using System.Globalization;
using System.Net;
using System.Numerics;
using System.Text;

namespace Redoubt.Compute.Gateways.Login;

/// <summary>The TCP lines of a pg_hba.conf that PostgreSQL accepts, with the files that it includes (libpq/hba.c).</summary>
/// <remarks>The view <c>pg_hba_file_rules</c> cannot be used instead, because it shows a quoted <c>"all"</c> like the keyword.</remarks>
internal sealed class HbaFile
{
    private const int MaxDepth = 10; // CONF_FILE_MAX_DEPTH, utils/conffiles.h

    public IReadOnlyList<HbaLine> Lines { get; private set; } = [];

    /// <summary>When the newest of its files was written (UTC).</summary>
    public DateTime WrittenAt { get; private set; }

    /// <exception cref="IOException">A file cannot be read, or has a line that PostgreSQL would reject.</exception>
    public static HbaFile Read(string path)
    {
        var file = new HbaFile();
        file.Lines = [.. file.Tokenize(path, 0).Where(fields => fields[0][0].Text != "local").Select(Parse).OfType<HbaLine>()];
        return file;
    }

    private static HbaLine? Parse(List<List<HbaToken>> fields)
    {
        string Field(int index) =>
            index < fields.Count ? fields[index][0].Text : throw new IOException("a line of pg_hba.conf is incomplete");

        string address = Field(3);
        int method = 4;
        bool isExact = true;
        if (address.Split('/') is [var host, .. var length] && IPAddress.TryParse(host, out var ip))
        {
            (address, isExact) = length is [var bits] ? (Network(ip, bits), true) : MaskedNetwork(ip, Field(method++));
        }
        else if (fields[3][0] is { IsQuoted: true, Text: "all" or "samehost" or "samenet" })
        {
            return null; // a host of that name, which the gateway would take for the keyword
        }

        // A mask with gaps has no CIDR notation. Leaving the line out could let a later, weaker one match.
        return new HbaLine(
            Field(0),
            fields[1],
            fields[2],
            address,
            isExact ? Field(method) : "reject",
            fields.Skip(method + 1).SelectMany(options => options).Any(o => o.Text.StartsWith("clientcert=", StringComparison.Ordinal)));
    }

    private static string Network(IPAddress address, string length)
    {
        byte[] bytes = address.GetAddressBytes();
        if (!int.TryParse(length, CultureInfo.InvariantCulture, out int bits) || bits < 0 || bits > 8 * bytes.Length)
        {
            throw new IOException("a line of pg_hba.conf has an invalid CIDR mask");
        }

        for (int i = 0; i < bytes.Length; i++)
        {
            bytes[i] &= (byte)(0xFF00 >> Math.Clamp(bits - (8 * i), 0, 8));
        }

        return string.Create(CultureInfo.InvariantCulture, $"{new IPAddress(bytes)}/{bits}");
    }

    private static (string Network, bool IsExact) MaskedNetwork(IPAddress address, string mask)
    {
        byte[] bytes = IPAddress.TryParse(mask, out var parsed) ? parsed.GetAddressBytes()
            : throw new IOException("a line of pg_hba.conf has an invalid IP mask");
        int whole = bytes.TakeWhile(b => b == 0xFF).Count();
        int bits = (8 * whole) + (whole < bytes.Length ? byte.LeadingZeroCount((byte)~bytes[whole]) : 0);
        return (Network(address, bits.ToString(CultureInfo.InvariantCulture)), bits == bytes.Sum(b => BitOperations.PopCount(b)));
    }

    /// <summary>Reads a token as <c>next_token</c> does. Returns null at the end of the line.</summary>
    private static HbaToken? NextToken(string line, ref int at)
    {
        while (at < line.Length && line[at] is ' ' or '\t' or '\r' or ',')
        {
            at++;
        }

        var text = new StringBuilder();
        bool isInQuotes = false, wasQuote = false, sawQuote = false, isQuoted = false;
        for (; at < line.Length && (isInQuotes || line[at] is not (' ' or '\t' or '\r' or ',')); at++)
        {
            char c = line[at];
            if (c == '#' && !isInQuotes)
            {
                at = line.Length;
                break;
            }

            if (c != '"' || wasQuote)
            {
                text.Append(c);
            }

            wasQuote = isInQuotes && c == '"' && !wasQuote;
            if (c == '"')
            {
                isInQuotes = !isInQuotes;
                sawQuote = true;
                isQuoted |= text.Length == 0;
            }
        }

        return sawQuote || text.Length > 0 ? new HbaToken(text.ToString(), isQuoted) : null;
    }

    private static IEnumerable<string> JoinContinuations(string text)
    {
        string begun = "";
        foreach (string line in text.Split('\n').Select(line => line.TrimEnd('\r')))
        {
            if (line.EndsWith('\\'))
            {
                begun += line[..^1];
                continue;
            }

            yield return begun + line;
            begun = "";
        }

        yield return begun;
    }

    /// <summary><c>tokenize_auth_file</c>: lines of fields of tokens.</summary>
    private List<List<List<HbaToken>>> Tokenize(string path, int depth)
    {
        if (depth > MaxDepth)
        {
            throw new IOException($"{path} is included too deeply");
        }

        string text = Encoding.UTF8.GetString(File.ReadAllBytes(path)), folder = Path.GetDirectoryName(path)!;
        Note(File.GetLastWriteTimeUtc(path));
        var lines = new List<List<List<HbaToken>>>();
        foreach (var fields in JoinContinuations(text).Select(line => Fields(line, folder, depth)).Where(fields => fields.Count > 0))
        {
            if (fields.Count == 2 && Included(fields[0][0].Text, Path.Combine(folder, fields[1][0].Text)) is { } files)
            {
                lines.AddRange(files.SelectMany(file => Tokenize(file, depth + 1)));
            }
            else
            {
                lines.Add(fields);
            }
        }

        return lines;
    }

    private List<List<HbaToken>> Fields(string line, string folder, int depth)
    {
        List<List<HbaToken>> fields = [[]];
        for (int at = 0; NextToken(line, ref at) is { } token;)
        {
            fields[^1].AddRange(token is { IsQuoted: false, Text: ['@', _, ..] }
                ? Tokenize(Path.Combine(folder, token.Text[1..]), depth + 1).SelectMany(all => all).SelectMany(field => field)
                : [token]);
            if (at < line.Length && line[at] != ',')
            {
                fields.Add([]);
            }
        }

        return fields.FindAll(field => field.Count > 0);
    }

    private string[]? Included(string directive, string path)
    {
        switch (directive)
        {
            case "include":
                return [path];
            case "include_if_exists":
                return File.Exists(path) ? [path] : [];
            case "include_dir":
                Note(Directory.GetLastWriteTimeUtc(path));
                var files = Directory.GetFiles(path, "*.conf").Where(file => !Path.GetFileName(file).StartsWith('.'));
                return [.. files.Order(StringComparer.Ordinal)];
            default:
                return null;
        }
    }

    private void Note(DateTime writtenAt) => WrittenAt = writtenAt > WrittenAt ? writtenAt : WrittenAt;
}
