using System.Globalization;
using System.Text.Json;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Local.Verify.Pages;
using Redoubt.Verify;
using Redoubt.Wal;
using Spectre.Console;

namespace Redoubt.Tools;

/// <summary>Compares redo with PostgreSQL's own image of every page, and prints the result.</summary>
internal static class RedoCheck
{
    public static async Task<int> RunAsync(int major, FileInfo[] workloads, DirectoryInfo? dump, bool json, CancellationToken cancellation)
    {
        if (Array.Find(workloads, file => !file.Exists) is { } missing)
        {
            string fault = Directory.Exists(missing.FullName) ? "is a folder" : "does not exist";
            throw CliException.Usage($"{missing.FullName} {fault}", "name an SQL file for psql.");
        }

        void Progress(string line)
        {
            if (!json)
            {
                Console.WriteLine(line);
            }
        }

        var options = new VerifyRedoOptions
        {
            Version = (PgVersion)major,
            BinFolder = await PostgresBinaries.EnsureAsync(major, Progress, cancellation),
            Workloads = [.. workloads.Select(file => file.FullName)],
            DumpFolder = dump?.FullName,
            Progress = Progress,
        };
        VerifyRedoResult result;
        try
        {
            result = await VerifyRedo.RunAsync(options, cancellation);
        }
        catch (Exception e) when (e is StockPostgresException or WalFormatException or IOException)
        {
            throw new CliException(e.Message);
        }

        foreach (string message in result.Messages)
        {
            Console.Error.WriteLine(message);
        }

        if (json)
        {
            Console.WriteLine(JsonSerializer.Serialize(Document(result), ClusterSpec.Json));
        }
        else
        {
            Print(result);
        }

        return result.Passed ? 0 : CliException.Failed;
    }

    private static object Document(VerifyRedoResult result) => new
    {
        Postgres = ((int)result.Version).ToString(CultureInfo.InvariantCulture),
        result.Counts.Records,
        result.Counts.BlockChanges,
        result.Counts.PagesCompared,
        Mismatches = result.Counts.Mismatches + result.Counts.Refused,
        result.Counts.Unknown,
        result.FinalPages,
        result.FilesCompared,
        result.WalBytes,
        Kinds = result.Counts.Kinds().Select(kind => new
        {
            Rmgr = RmgrNames.Rmgr(kind.Rmgr), Kind = kind.Name, kind.Seen, kind.Compared, kind.Mismatched,
        }),
        NotChecked = result.NotChecked.Entries,
        Unseen = result.Unseen(),
        result.Messages,
    };

    private static void Print(VerifyRedoResult result)
    {
        var table = new Table().RoundedBorder().Title($"PostgreSQL {(int)result.Version}: records by kind");
        table.AddColumns("rmgr", "kind");
        table.AddColumns(
            new TableColumn("seen").RightAligned(), new TableColumn("pages compared").RightAligned(),
            new TableColumn("mismatches").RightAligned());
        foreach (var kind in result.Counts.Kinds().Where(kind => kind.Seen > 0))
        {
            table.AddRow(
                RmgrNames.Rmgr(kind.Rmgr), kind.Name, $"{kind.Seen:N0}", PageMask.Exists(kind.Rmgr) ? $"{kind.Compared:N0}" : "",
                kind.Mismatched > 0 ? $"{kind.Mismatched:N0}" : "");
        }

        AnsiConsole.Write(table);
        Console.WriteLine("Kinds never seen:");
        foreach (string unseen in result.Unseen())
        {
            Console.WriteLine($"  {unseen}");
        }

        foreach (var entry in result.NotChecked.Entries)
        {
            Console.WriteLine(entry);
        }

        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{result.Counts.Records:N0} records, {result.Counts.BlockChanges:N0} block changes, "
            + $"{result.Counts.PagesCompared:N0} pages compared with images, {result.FinalPages:N0} with files, "
            + $"{result.FilesCompared:N0} other files; "
            + $"{result.Counts.Mismatches + result.Counts.Refused:N0} mismatches, {result.Counts.Unknown:N0} unknown"));
    }
}
