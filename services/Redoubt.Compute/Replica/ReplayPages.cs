using System.Runtime.InteropServices;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Pages;
using Redoubt.Wal;

namespace Redoubt.Compute.Replica;

/// <summary>
/// Puts the pages of records that are never skipped into a replica's files before PostgreSQL has the records: many with one request, where the process that replays would ask for one after the other and wait
/// for each. For one thread at a time.
/// </summary>
internal sealed class ReplayPages : IDisposable
{
    private readonly HoleFiller _filler;
    private readonly ILogger _logger;
    private readonly List<PageKey> _wanted = [];
    private bool _hasFailed;

    /// <param name="filler">Belongs to this from now on. What it does not put into the files is fetched when it is read.</param>
    /// <param name="logger">Told of what nobody expects.</param>
    public ReplayPages(HoleFiller filler, ILogger logger)
    {
        (_filler, _logger) = (filler, logger);
    }

    /// <summary>Null where every record is replayed.</summary>
    public SkippedRecords? Skipped { get; init; }

    /// <summary>A record will be replayed after the next <see cref="Fetch"/>.</summary>
    public void Expect(in WalRecord record)
    {
        if (record.Part != RecordPart.Whole || record.Rmgr is RmgrId.Xlog or RmgrId.Transaction or RmgrId.Standby)
        {
            return;
        }

        RecordParts.Parse(record, out RecordParts parts);
        if (Skipped?.Admit(record, parts) == true)
        {
            return;
        }

        foreach (ref readonly var block in parts.Blocks)
        {
            // What redo makes anew it does not read; of maps there are few pages, and each is read once.
            if (block.Fork == Fork.Main && !block.WillInit && !block.AppliesImage)
            {
                Expect(new PageKey(block.Rel, Fork.Main, block.Block));
            }
        }
    }

    internal void Expect(in PageKey key) => _wanted.Add(key);

    /// <summary>Returns when the expected pages are in their files, as far as they can be.</summary>
    public void Fetch()
    {
        if (_wanted.Count == 0)
        {
            return;
        }

        try
        {
            _wanted.Sort();
            _filler.Fill(CollectionsMarshal.AsSpan(_wanted));
        }
        catch (PageUnavailableException)
        {
            // Who replays waits for them.
        }
        catch (Exception e)
        {
            // It costs time, never data: who replays asks for its pages itself.
            if (!_hasFailed)
            {
                _hasFailed = true;
                _logger.PageServerFailed(e);
            }
        }

        _wanted.Clear();
    }

    public void Dispose() => _filler.Dispose();
}
