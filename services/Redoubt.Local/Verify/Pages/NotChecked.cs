namespace Redoubt.Local.Verify.Pages;

/// <summary>Counts what a verification could neither confirm nor refute, by reason. None of it fails the verification.</summary>
internal sealed class NotChecked
{
    /// <summary>The most common <see cref="Entry.What"/>.</summary>
    public const string Pages = "pages";

    private readonly OrderedDictionary<(string What, string Reason), long> _counts = [];

    /// <summary>In the order of their first occurrence.</summary>
    public IEnumerable<Entry> Entries => _counts.Select(count => new Entry(count.Key.What, count.Key.Reason, count.Value));

    public void Add(string what, string reason, long count = 1)
    {
        if (count > 0)
        {
            _counts.TryGetValue((what, reason), out long before);
            _counts[(what, reason)] = before + count;
        }
    }

    /// <param name="What">What is counted, in the plural.</param>
    /// <param name="Reason">A clause in lower case, without a full stop.</param>
    internal sealed record Entry(string What, string Reason, long Count)
    {
        public override string ToString() => $"Not checked: {Reason} ({What}: {Count})";
    }
}
