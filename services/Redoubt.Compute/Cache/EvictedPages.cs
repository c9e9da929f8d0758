using System.Runtime.InteropServices;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>
/// Remembers of evicted pages what the log does not say (<see cref="HeapDetails"/>), and gives it back with the page. Thread-safe.
/// </summary>
/// <remarks>The all-visible flag is a bit a page, for good. Command ids go when no transaction that could ask for them runs any more.</remarks>
public sealed class EvictedPages
{
    private const uint PagesOfWord = 64;

    private readonly Lock _gate = new();
    private readonly Dictionary<PageKey, ulong> _allVisible = [];
    private readonly Dictionary<PageKey, Commands> _commands = [];
    private int _finished;

    /// <summary>
    /// While it says true, nothing is remembered. A replica that skips records reads a page at or after the last record that set its flag,
    /// and a remembered flag could be one that a skipped record has cleared. No standby needs command ids.
    /// </summary>
    internal Func<bool>? IsNeedless { get; set; }

    /// <summary>A page is about to go: what was remembered of it before is void.</summary>
    /// <param name="key">Which.</param>
    /// <param name="isAllVisible">It says so.</param>
    /// <param name="commands">Command ids that somebody may still need.</param>
    /// <param name="reports"><see cref="LogFacts.Reports"/>.</param>
    internal void Remember(in PageKey key, bool isAllVisible, List<CommandId> commands, int reports)
    {
        if (IsNeedless?.Invoke() == true)
        {
            return;
        }

        lock (_gate)
        {
            var word = key with { Block = key.Block / PagesOfWord };
            ulong bit = 1UL << (int)(key.Block % PagesOfWord);
            if (isAllVisible)
            {
                CollectionsMarshal.GetValueRefOrAddDefault(_allVisible, word, out _) |= bit;
            }
            else if (_allVisible.TryGetValue(word, out ulong bits))
            {
                _allVisible[word] = bits & ~bit;
            }

            if (commands.Count == 0)
            {
                _commands.Remove(key);
                return;
            }

            // A page that one command filled has one id for all: by far the most there are, when a large table is loaded.
            var first = commands[0];
            bool isOne = commands.TrueForAll(c => (c.Value, c.IsCombo) == (first.Value, first.IsCombo)) && commands[^1].Item - first.Item == commands.Count - 1;
            _commands[key] = new Commands(reports, first, commands.Count, isOne ? null : [.. commands]);
        }
    }

    /// <summary>Completes a page that storage has served.</summary>
    public void Complete(in PageKey key, Span<byte> page)
    {
        lock (_gate)
        {
            bool isAllVisible = _allVisible.TryGetValue(key with { Block = key.Block / PagesOfWord }, out ulong bits) && ((bits >> (int)(key.Block % PagesOfWord)) & 1) != 0;
            var commands = _commands.TryGetValue(key, out var kept) ? kept.All() : [];
            if (isAllVisible || commands.Length > 0)
            {
                HeapDetails.Restore(page, commands, isAllVisible);
            }
        }
    }

    /// <summary>Forgets the command ids that nobody can need any more.</summary>
    /// <param name="finished"><see cref="LogFacts.Finished"/>.</param>
    public void Forget(int finished)
    {
        lock (_gate)
        {
            if (finished == _finished)
            {
                return;
            }

            _finished = finished;
            foreach (var (key, commands) in _commands)
            {
                if (commands.Reports < finished)
                {
                    _commands.Remove(key);
                }
            }
        }
    }

    /// <param name="Reports">How often the log had said which transactions run.</param>
    /// <param name="First">The first tuple's.</param>
    /// <param name="Count">How many tuples, one after the other, have the first one's; unless there are <paramref name="Others"/>.</param>
    /// <param name="Others">All of them, where they differ.</param>
    private readonly record struct Commands(int Reports, CommandId First, int Count, CommandId[]? Others)
    {
        public CommandId[] All()
        {
            if (Others is not null)
            {
                return Others;
            }

            var all = new CommandId[Count];
            for (int i = 0; i < all.Length; i++)
            {
                all[i] = First with { Item = (ushort)(First.Item + i) };
            }

            return all;
        }
    }
}
