namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>
/// The commits that clients know to have happened in one database, and the judge of all that is read from it. Each client commits
/// one after another, and each commit has a token of its own. A wrong answer throws <see cref="InvalidDataException"/>.
/// </summary>
internal sealed class Ledger
{
    /// <summary>So many of each client's last commits have an entry.</summary>
    public const int Window = 200;

    private readonly Lock _lock = new();
    private readonly long[] _counts;
    private readonly Dictionary<(int Client, long Number), Entry> _entries = [];

    /// <summary>What was seen of commits whose clients have no answer yet.</summary>
    private readonly List<Sighting> _early = [];

    /// <summary>Begins with what a new database or branch holds.</summary>
    public Ledger(Observation start)
    {
        _counts = [.. start.Counts];
        foreach (var sighting in SightingsIn(start))
        {
            _entries[(sighting.Client, sighting.Number)] = new Entry(sighting.Token, []);
        }
    }

    /// <summary>The commits of each client that a query must see if it begins now.</summary>
    public long[] Acknowledged
    {
        get
        {
            lock (_lock)
            {
                return [.. _counts];
            }
        }
    }

    /// <summary>The most that a query can have seen which has ended: each client may have one commit under way.</summary>
    public long[] Attempted => [.. Acknowledged.Select(count => count + 1)];

    /// <summary>Records a client's next commit.</summary>
    /// <param name="client">Whose.</param>
    /// <param name="token">What it wrote.</param>
    /// <param name="after">What was <see cref="Acknowledged"/> when it began.</param>
    public void Commit(int client, long token, long[] after)
    {
        lock (_lock)
        {
            _entries[(client, ++_counts[client])] = new Entry(token, after);
            _early.FindAll(s => s.Client == client).ForEach(Compare);
            _early.RemoveAll(s => s.Client == client);
        }
    }

    /// <summary>Demands a state that the database has been in, between two bounds.</summary>
    public void Judge(Observation seen, long[] least, long[] most)
    {
        for (int client = 0; client < _counts.Length; client++)
        {
            var (count, entries) = (seen.Counts[client], seen.Tokens[client].Length);
            Require(count >= least[client], $"{seen} lacks commits: it must have {string.Join('/', least)}");
            Require(count <= most[client], $"{seen} has later commits: it can have {string.Join('/', most)}");
            Require(entries == Math.Min(count, Window), $"{seen} has {entries} entries of client {client}");
        }

        foreach (var sighting in SightingsIn(seen))
        {
            Judge(sighting);
        }
    }

    /// <summary>Demands that one entry is that of a commit.</summary>
    public void Judge(string source, int client, long number, long token) => Judge(new Sighting(source, client, number, token, null));

    /// <summary>For the time when no commit is in doubt: all that was seen has been committed.</summary>
    public void Close()
    {
        lock (_lock)
        {
            if (_early is [var ghost, ..])
            {
                throw new InvalidDataException($"{ghost}, which never committed");
            }
        }
    }

    private static IEnumerable<Sighting> SightingsIn(Observation seen) => seen.Tokens.SelectMany((tokens, client) => tokens.Select(
        (token, index) => new Sighting(seen.Source, client, seen.Counts[client] - tokens.Length + 1 + index, token, seen.Counts)));

    private static void Require(bool holds, string problem)
    {
        if (!holds)
        {
            throw new InvalidDataException(problem);
        }
    }

    private void Judge(Sighting sighting)
    {
        lock (_lock)
        {
            if (sighting.Number == _counts[sighting.Client] + 1)
            {
                _early.Add(sighting);
            }
            else
            {
                Compare(sighting);
            }
        }
    }

    private void Compare(Sighting sighting)
    {
        if (!_entries.TryGetValue((sighting.Client, sighting.Number), out var entry) || entry.Token != sighting.Token)
        {
            throw new InvalidDataException($"{sighting}, and the client committed {(entry is null ? "nothing" : $"token {entry.Token}")}");
        }

        if (sighting.Beside is { } beside && entry.After.Where((count, client) => beside[client] < count).Any())
        {
            throw new InvalidDataException($"{sighting}, but not all of {string.Join('/', entry.After)}, which came before it");
        }
    }

    private sealed record Entry(long Token, long[] After);

    private sealed record Sighting(string Source, int Client, long Number, long Token, long[]? Beside)
    {
        public override string ToString() => $"{Source} showed token {Token} as commit {Number} of client {Client}";
    }
}
