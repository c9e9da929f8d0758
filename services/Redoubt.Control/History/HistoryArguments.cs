using System.Globalization;
using Redoubt.Control.Values;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Control.History;

/// <summary>The unparsed options of a history command, for both command lines. A null member is not given.</summary>
/// <param name="Verb">The command. A command line offers only the options of its verb.</param>
public sealed record HistoryArguments(HistoryVerb Verb)
{
    /// <summary><c>FirstNormalTransactionId</c>, access/transam.h.</summary>
    private const ulong FirstXid = 3;

    /// <summary><c>-o</c>: table, json or sql.</summary>
    public string? Output { get; init; }

    public string? Database { get; init; }

    /// <summary><c>--table</c>, or the argument of <c>recover table</c>.</summary>
    public string? Table { get; init; }

    /// <summary>The argument of <c>undo</c>, or <c>--before</c>.</summary>
    public string? Xid { get; init; }

    /// <summary>The further transaction IDs that <c>undo</c> is given, besides <see cref="Xid"/>.</summary>
    public IReadOnlyList<string> Xids { get; init; } = [];

    /// <summary>The word after <c>recover</c>: whether tables, a schema or a database are recovered.</summary>
    public RecoveryScope Scope { get; init; }

    /// <summary>The names of the objects that <c>recover</c> is given, in place of <see cref="Table"/>.</summary>
    public IReadOnlyList<string> Names { get; init; } = [];

    public string? Since { get; init; }

    public string? Until { get; init; }

    public string? MinRows { get; init; }

    public string? Limit { get; init; }

    public string? At { get; init; }

    public string? From { get; init; }

    public string? To { get; init; }

    public string? Branch { get; init; }

    public string? As { get; init; }

    public bool Replace { get; init; }

    public bool Apply { get; init; }

    public bool SkipConflicts { get; init; }

    public bool ChangedColumns { get; init; }

    public bool RowsOnly { get; init; }

    public bool WithScript { get; init; }

    /// <summary>Validates the options and converts them to a request.</summary>
    /// <param name="now">What relative times refer to.</param>
    /// <exception cref="FormatException">Wrong usage; the message is one sentence for the user.</exception>
    public HistoryRequest ToRequest(DateTimeOffset now)
    {
        now = now.AddTicks(-(now.UtcTicks % TimeSpan.TicksPerMicrosecond));
        ulong[] xids = [.. Xids.Prepend(Xid).OfType<string>().Select(ReadXid).Distinct()];

        // One table or one transaction keeps the members that an older cluster knows.
        bool isOneTable = Scope == RecoveryScope.Table && Names.Count == 1;
        var request = new HistoryRequest(Verb)
        {
            Output = ReadOutput(),
            Database = Database,
            Table = isOneTable ? Names[0] : Table,
            Scope = Scope,
            Names = isOneTable || Names.Count == 0 ? null : [.. Names],
            Xid = xids.Length > 0 ? xids[0] : null,
            MoreXids = xids.Length > 1 ? xids[1..] : null,
            Since = ReadBound("--since", Since, now),
            Until = ReadBound("--until", Until, now),
            MinRows = ReadCount("--min-rows", MinRows, long.MaxValue),
            Limit = (int?)ReadCount("--limit", Limit, int.MaxValue),
            From = ReadPoint("--at", At, now) ?? ReadPoint("--from", From, now),
            To = ReadPoint("--to", To, now),
            Branch = Branch,
            As = As,
            Replace = Replace,
            Apply = Apply,
            SkipConflicts = SkipConflicts,
            ChangedColumns = ChangedColumns,
            RowsOnly = RowsOnly,
            WithScript = WithScript,
        };
        if (Contradiction(request, now) is { } sentence)
        {
            throw new FormatException(sentence);
        }

        return request;
    }

    private static long? ReadCount(string option, string? text, long most) => text switch
    {
        null => null,
        _ when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long count) && count <= most => count,
        _ => throw new FormatException($"{option} {UserText.Quote(text)} is not a count; write a whole number such as 100."),
    };

    /// <summary>Parses the value of <c>--since</c> or <c>--until</c>: a time, or a duration before now such as <c>2h</c>.</summary>
    internal static DateTimeOffset? ReadBound(string option, string? text, DateTimeOffset now)
    {
        try
        {
            return text is null ? null : ReadTime(option, text, now);
        }
        catch (FormatException) when (Ago(text!, now) is { } time)
        {
            return time;
        }
    }

    private static DateTimeOffset? Ago(string text, DateTimeOffset now)
    {
        try
        {
            return text.Any(char.IsAsciiLetter) ? PointInTime.Parse($"{text} ago", now) : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static DateTimeOffset ReadTime(string option, string text, DateTimeOffset now)
    {
        try
        {
            return PointInTime.Parse(text, now);
        }
        catch (FormatException e)
        {
            throw new FormatException($"{option} {e.Message}", e);
        }
    }

    private static HistoryPoint? ReadPoint(string option, string? text, DateTimeOffset now)
    {
        if (text is null)
        {
            return null;
        }

        if (Lsn.TryParse(text, out var lsn))
        {
            return new HistoryPoint { Lsn = lsn.Value };
        }

        // A DatabaseSnapshot's name may have dots, but 01.12.2026 is meant as a date.
        bool mayHaveDots = text.Any(char.IsAsciiLetterLower);
        string? snapshot = text.All(c => c == '-' || (c == '.' && mayHaveDots) || char.IsAsciiDigit(c) || char.IsAsciiLetterLower(c))
            ? text
            : null;
        try
        {
            var time = ReadTime(option, text, now);
            if (time > now)
            {
                throw new FormatException(Future(option, text, time, now));
            }

            return time == now ? new HistoryPoint() : new HistoryPoint { Snapshot = snapshot, Time = time };
        }
        catch (FormatException) when (snapshot is not null)
        {
            return new HistoryPoint { Snapshot = snapshot };
        }
    }

    internal static string Future(string option, string text, DateTimeOffset time, DateTimeOffset now) =>
        $"{option} {UserText.Quote(text)} is {PointInTime.Format(time)}, which is in the future: it is {PointInTime.Format(now)}; "
        + "append your time zone, such as +01.";

    private static bool IsReversed(HistoryPoint? from, HistoryPoint? to) =>
        from?.Lsn > to?.Lsn || (from is { Snapshot: null } && to is { Snapshot: null } && from.Time > to.Time);

    private HistoryOutput ReadOutput() => (Output, Verb) switch
    {
        (null or "table", _) => HistoryOutput.Table,
        ("json", _) => HistoryOutput.Json,
        ("sql", HistoryVerb.Diff or HistoryVerb.Undo) => HistoryOutput.Sql,
        _ => throw new FormatException($"-o {UserText.Quote(Output)} is not a format of this command; write table"
            + (Verb is HistoryVerb.Diff or HistoryVerb.Undo ? ", json or sql." : " or json.")),
    };

    private static ulong ReadXid(string text) =>
        ulong.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out ulong xid) && xid >= FirstXid ? xid
        : throw new FormatException(
            $"{UserText.Quote(text)} is not a transaction ID; write the number that the history command or txid_current() prints.");

    private string? Contradiction(HistoryRequest request, DateTimeOffset now) => Verb switch
    {
        _ when new[] { Database, Table, As }.Concat(Names).Any(name => name is not null && name.Trim().Length == 0) =>
            "A name is empty; give it a value.",
        _ when request.Since > now => Future("--since", Since!, request.Since.Value, now),
        _ when request.Since > request.Until => "--since is later than --until; swap them.",
        HistoryVerb.Recover when request.Recovered.Count == 0 => "Name the table to recover.",
        HistoryVerb.Recover when Names.Count > 1 && Scope != RecoveryScope.Table => "Recover one schema or database at a time.",
        HistoryVerb.Recover when Names.Count > 1 && As is not null => "--as names one new table; recover the tables one at a time.",
        HistoryVerb.Recover when (Xid is null) == (At is null) => "Give either --before XID or --at TIME|LSN|SNAPSHOT.",
        HistoryVerb.Recover when As is not null && Replace => "--as makes a new table and --replace refills the present one; give one.",
        HistoryVerb.Diff when (From is null) == (Branch is null) => "Give either --from TIME|LSN|SNAPSHOT or --branch NAME.",
        HistoryVerb.Diff when Branch is not null && To is not null => "--branch compares a branch as it is now; leave out --to.",
        _ when Branch is not null && !BranchName.IsValid(Branch) =>
            $"{UserText.Quote(Branch)} is not a valid branch name; {BranchName.Rule}.",
        HistoryVerb.Diff when IsReversed(request.From, request.To) => "--from is later than --to; swap them.",
        HistoryVerb.Diff when Limit is not null && request.Output != HistoryOutput.Table =>
            "--limit shortens only the table, and JSON and SQL have all rows; leave it out.",
        HistoryVerb.Diff when WithScript && Branch is null => "--with-script is for --branch; leave it out.",
        HistoryVerb.Undo when request.Xid is null && (Since is null || Table is null) =>
            "Name the transaction to undo, or choose several with --since, --until and --table.",
        HistoryVerb.Undo when request.Xid is not null && (Since ?? Until ?? Table) is not null =>
            "--since, --until and --table choose the transactions; give either them or IDs.",
        HistoryVerb.Undo when Apply && request.Output == HistoryOutput.Sql => "-o sql prints the script and --apply runs it; give one.",
        _ => null,
    };
}
