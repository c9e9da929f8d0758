using Redoubt.Load.Samples;
using Redoubt.Load.Statements;
using Redoubt.Wal;

namespace Redoubt.Compute.Sampling;

/// <summary>Collects the samples of one minute. It removes the literals from every statement's text.</summary>
/// <param name="number">Minutes since 1970.</param>
internal sealed class MinuteBuilder(Run run, long number)
{
    private const int MostRemembered = 512;
    private readonly List<Activity> _activities = [];
    private readonly List<LockWait> _lockWaits = [];
    private readonly HashSet<Term> _terms = [];
    private readonly Dictionary<string, Term> _names = [];

    /// <summary>By the text as it was sampled: prepared and long statements are scanned once a minute.</summary>
    private readonly Dictionary<(string? Database, string Text), Term> _statements = [];

    private Dictionary<string, (string Name, uint Encoding)> _databases = [];
    private ulong _sampled;

    public Run Run => run;

    public long Number => number;

    public bool HasSamples => _sampled != 0;

    public int EndSecond { get; set; }

    public SampleLimits Limits { get; set; }

    public List<Reading> Readings { get; } = [];

    /// <summary>Adds the sample of one second, and returns whether any session was active.</summary>
    public async Task<bool> AddAsync(int second, List<SessionRow> sample, SamplingSession session, CancellationToken stop)
    {
        var rows = sample.DistinctBy(row => row.Pid).ToDictionary(row => row.Pid);
        var active = sample.FindAll(row => row.IsLoad && LeaderOf(row).IsLoad);
        await NameDatabasesAsync(active, session, stop).ConfigureAwait(false);
        int remote = sample.Count(row => row.Wait == WaitNames.PagesEvent);
        bool areRemote = remote > 0 && remote >= sample.Count(row => row.Wait == "DataFileRead");
        foreach (var row in active)
        {
            var (wait, leader) = (Name(WaitNames.Of(row.WaitType, row.Wait, areRemote)), LeaderOf(row));
            _activities.Add(new Activity(second, wait, StatementOf(leader), UserOf(leader), ApplicationOf(leader), 1));
            Limits |= row.IsUntracked ? SampleLimits.Untracked : SampleLimits.None;
        }

        _sampled |= 1UL << second;
        var waiters = active.Where(row => row.WaitType == "Lock").GroupBy(row => (row.Wait, StatementOf(LeaderOf(row))));
        if (waiters.Select(alike => alike.ToArray()).ToList() is [_, ..] groups)
        {
            var chains = await LockChains.FindAsync(session, rows, groups, stop).ConfigureAwait(false);
            if (chains.Select(c => c.Head).Where(pid => pid != 0 && !rows.ContainsKey(pid)).ToHashSet() is { Count: > 0 } idle)
            {
                var found = await session.FindAsync(idle, stop).ConfigureAwait(false);
                await NameDatabasesAsync(found, session, stop).ConfigureAwait(false);
                found.ForEach(row => rows[row.Pid] = row);
            }

            foreach (var (waiter, head) in chains.Where(c => c.Head == 0 || rows.ContainsKey(c.Head)))
            {
                _lockWaits.Add(new LockWait(second, second, BlockerOf(rows.GetValueOrDefault(head), StatementOf(LeaderOf(waiter))), 1));
            }
        }

        return active.Count > 0;

        SessionRow LeaderOf(SessionRow row) => row.Type == "parallel worker" ? rows.GetValueOrDefault(row.LeaderPid, row) : row;
    }

    /// <summary>The minute so far. It shares its lists with this builder.</summary>
    public Minute Build() => new(run, number)
    {
        Sampled = _sampled,
        Limits = Limits,
        EndSecond = EndSecond,
        Activities = _activities,
        LockWaits = _lockWaits,
        Readings = Readings,
    };

    private async Task NameDatabasesAsync(List<SessionRow> rows, SamplingSession session, CancellationToken stop)
    {
        if (rows.Exists(row => row.DatabaseId is { } id && !_databases.ContainsKey(id)))
        {
            _databases = await session.DatabasesAsync(stop).ConfigureAwait(false);
        }
    }

    private Blocker BlockerOf(SessionRow? row, Term blocked) => row is null
        ? new Blocker(0, Name(""), Name(""), Name("prepared transaction"), Name(""), blocked)
        : new Blocker(row.Pid, UserOf(row), ApplicationOf(row), Name(row.State ?? ""), StatementOf(row), blocked);

    private Term UserOf(SessionRow row) => Name(row.User ?? "(none)");

    private Term ApplicationOf(SessionRow row) => Name(row switch
    {
        { Application: { Length: > 0 } name } => name,
        { Type: "client backend" } => "(none)",
        _ => row.Type,
    });

    private Term Name(string bytes) => _names.TryGetValue(bytes, out var term) ? term : _names[bytes] = new Term(Literals.Decode(bytes));

    private Term StatementOf(SessionRow row)
    {
        // A statement that failed may have its quotes anywhere. A fast-path call leaves the text of an earlier statement.
        string text = row.State switch
        {
            "disabled" => UnknownStatements.Untracked,
            "idle in transaction (aborted)" => UnknownStatements.Failed,
            "fastpath function call" => UnknownStatements.FunctionCall,
            _ => row.Query,
        };
        if (!_statements.TryGetValue((row.DatabaseId, text), out var term))
        {
            var (database, encoding) = _databases.GetValueOrDefault(row.DatabaseId ?? "", ("", ServerEncoding.Undeclared));
            term = new Term(Literals.Remove(text, encoding), Literals.Decode(database));
            if (_terms.TryGetValue(term, out var known))
            {
                term = known;
            }

            _terms.Add(term);
            if (_statements.Count < MostRemembered)
            {
                _statements[(row.DatabaseId, text)] = term;
            }
        }

        term.QueryId = term.QueryId == 0 ? row.QueryId : term.QueryId;
        return term;
    }
}
