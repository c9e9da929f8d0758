using System.Diagnostics;
using System.Text;
using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Recovery;
using Redoubt.History.Recovery.Scopes;
using Redoubt.History.Servers;

namespace Redoubt.History.Tests.Recovery;

/// <summary>A live database after a mistake, and its state before.</summary>
internal sealed class Mistake(Database before, Database live) : IRecoveryHost, IAsyncDisposable
{
    public Database Before { get; } = before;

    public Database Live => live;

    public ulong SourceLsn => 0;

    /// <summary>Runs where the command takes its snapshot.</summary>
    public Func<Task> AtSnapshot { get; set; } = () => Task.CompletedTask;

    /// <summary>The last state before the drop; null if it is not known.</summary>
    public Database? BeforeDrop { get; set; } = before;

    /// <summary>The last state before sequences got new files, if they did.</summary>
    public Database? BeforeRewrite { get; set; }

    /// <summary>A dropped table was gone before the one that has its name was created.</summary>
    public bool WasDroppedFirst { get; set; } = true;

    public static async Task<Mistake> MakeAsync(
        StockServers servers, string setup, string mistake, int major = 17, string options = "ENCODING 'UTF8'")
    {
        var live = await servers.CreateAsync(setup, major, options);
        var made = new Mistake(await StockServers.CopyAsync(live), live);
        await live.RunAsync(mistake);
        return made;
    }

    /// <summary>A role of the test's own.</summary>
    public static string Role() => $"r{Guid.NewGuid():N}";

    /// <summary>All of a database, byte for byte.</summary>
    public static async Task<string> DumpAsync(Database database, params string[] arguments)
    {
        var start = database.Client("pg_dump", arguments);
        (start.RedirectStandardOutput, start.StandardOutputEncoding) = (true, Encoding.Latin1);
        using var process = Process.Start(start)!;
        string dump = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
        return string.Join('\n', dump.Split('\n').Where(line => !line.Contains("restrict ", StringComparison.Ordinal)));
    }

    public Task<RecoveryReport> RecoverAsync(
        string table, string? name = null, bool replace = false, CancellationToken cancellation = default) =>
        RunAsync(new(HistoryVerb.Recover) { Table = table, As = name, Replace = replace }, cancellation);

    /// <summary>Runs a command line such as <c>table a b --replace</c> or <c>schema s --as copy</c>.</summary>
    public Task<RecoveryReport> RunAsync(string command) => RunAsync(Parse(command), default);

    /// <summary>The message with which a command line is refused.</summary>
    public async Task<string> RefusalAsync(string command) => (await Assert.ThrowsAsync<HistoryException>(() => RunAsync(command))).Message;

    public static HistoryRequest Parse(string command)
    {
        string[] words = command.Split(' ');
        return new(HistoryVerb.Recover)
        {
            Scope = Enum.Parse<RecoveryScope>(words[0], ignoreCase: true),
            Names = [.. words.Skip(1).TakeWhile(word => !word.StartsWith('-'))],
            As = words.SkipWhile(word => word != "--as").ElementAtOrDefault(1),
            Replace = words.Contains("--replace"),
        };
    }

    public Remedy Recovery(IEnumerable<string> tables, bool replace) =>
        new(null, $"table {string.Join(' ', tables)}{(replace ? " --replace" : "")}", "");

    /// <summary>Each recovery gets a past state of its own, as it gets a branch.</summary>
    private async Task<RecoveryReport> RunAsync(HistoryRequest request, CancellationToken cancellation)
    {
        var past = await StockServers.CopyAsync(Before);
        try
        {
            return await RecoveryRun.RunAsync(past, live, request, this, cancellation);
        }
        finally
        {
            await StockServers.DropAsync(past);
        }
    }

    public async Task<string> KeepPresentAsync(CancellationToken cancellation)
    {
        await AtSnapshot();
        return "Kept.";
    }

    public Task<(Database State, FileId? Next)?> LastStateAsync(uint sequence, FileId file, CancellationToken cancellation) =>
        Task.FromResult<(Database, FileId?)?>(
            BeforeRewrite is not null && file != default ? (BeforeRewrite, default(FileId))
            : BeforeDrop is null ? null : (BeforeDrop, null));

    public Task<bool> WasGoneBeforeAsync(uint table, uint xmin, CancellationToken cancellation) => Task.FromResult(WasDroppedFirst);

    /// <summary>The words may be in the message, or in a remedy's command after a colon.</summary>
    public async Task RefusedAsync(string words, string table, string? name = null, bool replace = false)
    {
        var refusal = await Assert.ThrowsAsync<HistoryException>(() => RecoverAsync(table, name, replace));
        var commands = (refusal.Remedies ?? []).Select(remedy => remedy.Command);
        Assert.Contains(words, string.Join(": ", commands.Prepend(refusal.Message)), StringComparison.Ordinal);
    }

    public async Task AssertAsBeforeAsync() => AssertSame(await DumpAsync(Before), await DumpAsync(live));

    public static void AssertSame(string expected, string dump)
    {
        var (then, now) = (expected.Split('\n'), dump.Split('\n'));
        Assert.True(
            then.SequenceEqual(now), $"Missing:\n{string.Join('\n', then.Except(now))}\nExtra:\n{string.Join('\n', now.Except(then))}");
    }

    /// <summary>The values of a query's one column.</summary>
    public async Task<string> ReadAsync(string query) =>
        string.Join(' ', await live.TextsAsync($"WITH q (v) AS ({query}) SELECT coalesce(v::text, 'null') FROM q"));

    public async ValueTask DisposeAsync()
    {
        await StockServers.DropAsync(Before);
        await StockServers.DropAsync(live);
    }
}
