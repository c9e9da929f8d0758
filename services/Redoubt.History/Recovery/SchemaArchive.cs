using System.Buffers.Binary;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using Redoubt.History.Servers;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Recovery;

/// <summary>
/// Reads the table of contents of <c>pg_dump</c>'s custom format (<c>WriteToc</c> in pg_backup_archiver.c). Unlike a script it has each
/// object's OID and dependencies, and no name or definition can be mistaken for a separator.
/// </summary>
internal sealed class SchemaArchive
{
    /// <summary>
    /// pg_dump locks and reads every table, so those that have nothing to do with $1 are excluded, if their names need no quoting.
    /// <c>--table</c> would omit statistics objects, and all that a table needs.
    /// </summary>
    private const string Unrelated = """
        SELECT format(E'exclude table %s.%s\n', nspname, relname) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
        WHERE relkind IN ('r', 'p') AND c.oid >= 16384 AND nspname || relname ~ '^[a-z0-9_]+$' AND c.oid NOT IN (SELECT unnest($1::oid[]))
        """;

    private readonly byte[] _bytes;
    private readonly Encoding _encoding;
    private int _at;

    private SchemaArchive(byte[] bytes, Encoding encoding) => (_bytes, _encoding) = (bytes, encoding);

    /// <summary>The definitions of the past state, in the order of a restore.</summary>
    /// <param name="sessions">Has the past state.</param>
    /// <param name="tables">Other tables may be missing.</param>
    /// <param name="cancellation">Ends pg_dump.</param>
    public static async Task<List<ArchiveEntry>> DumpAsync(Sessions sessions, IEnumerable<uint> tables, CancellationToken cancellation)
    {
        string filter = string.Concat(await sessions.Past.TextsAsync(Unrelated, cancellation, Statements.Oids(tables)));
        var start = sessions.PastDatabase.Client(
            "pg_dump",
            [
                "--format=custom", "--compress=none", "--schema-only", "--no-subscriptions", "--no-password", "--filter=-",
                sessions.IsBytes ? "--encoding=SQL_ASCII" : "--encoding=UTF8",
            ]);
        if (!File.Exists(start.FileName))
        {
            throw new HistoryException($"Recovering a table needs {start.FileName}; install PostgreSQL with its client programs.");
        }

        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        await using var stop = cancellation.Register(process.Kill);
        using var output = new MemoryStream();
        var error = process.StandardError.ReadToEndAsync(cancellation);
        await process.StandardInput.BaseStream.WriteAsync(Encoding.ASCII.GetBytes(filter), cancellation);
        process.StandardInput.Close();
        await process.StandardOutput.BaseStream.CopyToAsync(output, cancellation);
        await process.WaitForExitAsync(cancellation);
        return process.ExitCode == 0
            ? new SchemaArchive(output.ToArray(), sessions.IsBytes ? Encoding.Latin1 : Encoding.UTF8).ReadAll()
            : throw new HistoryException($"pg_dump cannot read the past state: {(await error).Trim().ReplaceLineEndings(" ")}");
    }

    private List<ArchiveEntry> ReadAll()
    {
        // The magic, version 1.16 with any revision, the sizes of an integer and an offset, the format and the compression.
        if (_bytes is not [(byte)'P', (byte)'G', (byte)'D', (byte)'M', (byte)'P', 1, 16, _, 4, 8, 1, _, ..])
        {
            throw new HistoryException("pg_dump has written an archive of an unknown version; use the pg_dump of PostgreSQL 17, 18 or 19.");
        }

        // After the header come the time in seven integers, the database and two versions.
        _at = 12 + (7 * 5);
        _ = (Text(), Text(), Text());
        return [.. Enumerable.Range(0, Integer()).Select(_ => Entry())];
    }

    private ArchiveEntry Entry()
    {
        var (id, _, catalog, oid, tag, kind, section) = (Integer(), Integer(), Oid(), Oid(), Text(), Text(), Integer());
        var (definition, drop, _, _, tablespace, method) = (Text(), Text(), Text(), Text(), Text(), Text());
        var (_, owner, _) = (Integer(), Text(), Text());
        List<int> needs = [];
        while (Text() is { Length: > 0 } need)
        {
            needs.Add(int.Parse(need, CultureInfo.InvariantCulture));
        }

        _at += 9; // the offset of its data
        return new ArchiveEntry(id, new CatalogObject(catalog, oid), tag, kind, section, definition, drop, tablespace, method, owner, needs);
    }

    private uint Oid() => uint.Parse(Text(), CultureInfo.InvariantCulture);

    private int Integer()
    {
        _at += 5;
        return (_bytes[_at - 5] == 0 ? 1 : -1) * BinaryPrimitives.ReadInt32LittleEndian(_bytes.AsSpan(_at - 4));
    }

    /// <summary>Empty for NULL.</summary>
    private string Text()
    {
        int length = Math.Max(0, Integer());
        _at += length;
        return _encoding.GetString(_bytes, _at - length, length);
    }
}
