using Redoubt.Control.Status;

namespace Redoubt.Storage.Restore;

/// <summary>Tracks the progress of <see cref="Seeding"/>. Groups are seeded one after the other, and each has an equal share.</summary>
internal sealed class SeedingProgress(int groups)
{
    private readonly Lock _gate = new();
    private double _done;
    private long _total;
    private long _pages;
    private string? _problem;

    public SeedingReport Report
    {
        get
        {
            lock (_gate)
            {
                return new SeedingReport((int)(100 * _done), (long)(_total * _done), _total, _pages, _problem);
            }
        }
    }

    /// <summary>The groups before this one are done.</summary>
    public void Begin(int group) => Applied(group, 0, 0, 0);

    /// <summary>Reports that a group's WAL is applied up to <paramref name="at"/>, in the range between the two other LSNs.</summary>
    public void Applied(int group, ulong from, ulong at, ulong to)
    {
        double done = (group + (at > from ? (double)(at - from) / (to - from) : 0)) / groups;
        lock (_gate)
        {
            _problem = done > _done ? null : _problem;
            _done = done;
            _total = Math.Max(_total, (long)(to - from));
        }
    }

    public void Copied(int pages)
    {
        lock (_gate)
        {
            _pages += pages;
            _problem = null;
        }
    }

    /// <summary>Reports a failed attempt. The problem is shown until there is progress again.</summary>
    public void Fail(string problem)
    {
        lock (_gate)
        {
            _problem = problem;
        }
    }
}
