using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>Tracks which relations are logged and unlogged: those at the start of the run, plus changes. Not thread-safe.</summary>
/// <remarks>A relation that a transaction has dropped stays until its files are seen to be gone.</remarks>
internal sealed class KnownRelations(ForkSizes atStart)
{
    private readonly Dictionary<RelFileLocator, LoggedSince> _logged = [];
    private readonly Dictionary<RelFileLocator, LoggedSince> _unlogged = [];
    private readonly HashSet<RelFileLocator> _goneSinceStart = [];
    private bool? _hadUnlogged;

    /// <summary>The logged relations that <see cref="SetLogged"/> has named.</summary>
    public IReadOnlyDictionary<RelFileLocator, LoggedSince> Changed => _logged;

    /// <summary>Whether any unlogged relation may exist. It can stay true after all of them have been dropped.</summary>
    public bool MayHaveUnlogged => _unlogged.Count > 0 || (_hadUnlogged ??= atStart.InitForks().Length > 0);

    public bool IsLogged(in RelFileLocator rel, out LoggedSince since) => _logged.TryGetValue(rel, out since)
        || (atStart.IndexOf(rel, Fork.Main) >= 0 && !atStart.IsUnlogged(rel) && !_goneSinceStart.Contains(rel));

    public bool MayBeUnlogged(in RelFileLocator rel, ulong at) =>
        _unlogged.TryGetValue(rel, out var since) ? since.Lsn <= at : atStart.IsUnlogged(rel);

    /// <summary>Whether an unlogged relation of that name was created since the start.</summary>
    public bool IsNewUnlogged(in RelFileLocator rel) => _unlogged.ContainsKey(rel);

    public void SetLogged(in RelFileLocator rel, LoggedSince since) => _logged[rel] = since;

    public void SetUnlogged(in RelFileLocator rel, LoggedSince since)
    {
        RemoveLogged(rel);
        _unlogged[rel] = since;
    }

    public void RemoveLogged(in RelFileLocator rel)
    {
        _logged.Remove(rel);
        if (atStart.IndexOf(rel, Fork.Main) >= 0)
        {
            _goneSinceStart.Add(rel);
        }
    }

    public void CopyDatabase(DatabaseId database, DatabaseId template, LoggedSince since)
    {
        foreach (var fork in Of(template).All)
        {
            // The copy of a sequence's page has the LSN and the unused values of the original.
            (fork.Fork == Fork.Main ? _logged : _unlogged)[new RelFileLocator(database, fork.Rel.RelNumber)] =
                since with { SequenceEnd = _logged.GetValueOrDefault(fork.Rel).SequenceEnd };
        }
    }

    public void DropDatabase(DatabaseId database)
    {
        foreach (var fork in Of(database).All)
        {
            RemoveLogged(fork.Rel);
        }
    }

    /// <summary>The main forks of the start whose relations have no file. Needs no lock.</summary>
    public ForkSizes FindMissing(Func<RelFileLocator, bool> hasFile) => atStart.Where(fork => fork.Fork == Fork.Main && !hasFile(fork.Rel));

    public void Forget(ForkSizes missing, Func<RelFileLocator, LoggedSince, bool> isGone)
    {
        foreach (var fork in missing.All)
        {
            _goneSinceStart.Add(fork.Rel);
        }

        foreach (var relations in new[] { _logged, _unlogged })
        {
            foreach (var (rel, since) in relations)
            {
                if (isGone(rel, since))
                {
                    relations.Remove(rel);
                }
            }
        }
    }

    /// <summary>A main fork for each logged relation, and an init fork for each that may be unlogged. The sizes mean nothing.</summary>
    public ForkSizes ToList() => List(atStart, _ => true);

    private ForkSizes Of(DatabaseId database) =>
        List(atStart.Where(fork => fork.Rel.Database == database), rel => rel.Database == database);

    private ForkSizes List(ForkSizes ofStart, Func<RelFileLocator, bool> isWanted)
    {
        var notLogged = new HashSet<RelFileLocator>(_goneSinceStart);
        notLogged.UnionWith(ofStart.InitForks().Select(fork => fork.Rel));

        var added = new List<PackedFork>();
        Add(_logged, Fork.Main);
        Add(_unlogged, Fork.Init);
        return ofStart.Where(fork => fork.Fork == Fork.Init || (fork.Fork == Fork.Main && !notLogged.Contains(fork.Rel)))
            .Union(ForkSizes.Of(added));

        void Add(Dictionary<RelFileLocator, LoggedSince> relations, Fork fork)
        {
            foreach (var (rel, _) in relations)
            {
                if (isWanted(rel))
                {
                    added.Add(new PackedFork(rel, fork, 0));
                }
            }
        }
    }
}
