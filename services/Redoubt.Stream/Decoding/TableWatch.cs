using System.Diagnostics;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Control.Values;
using Redoubt.Streaming.Postgres;
using Redoubt.Streaming.Progress;
using Redoubt.Streaming.Setup;
using Redoubt.Streaming.Status;
using Redoubt.Streaming.Tables;
using Redoubt.Wal;

namespace Redoubt.Streaming.Decoding;

/// <summary>
/// Compares the decoder's catalog with the stream's tables. The stream may be behind the catalog, so the end of a table takes effect only
/// when the position has reached the LSN at which the WAL ended when it was seen.
/// </summary>
internal sealed class TableWatch(
    StreamOptions options,
    ReaderClient reader,
    PrimarySetup setup,
    Destination destination,
    LayoutWatch layouts,
    StreamStatus status,
    ILogger logger)
    : IAsyncDisposable
{
    /// <summary>Reading a large catalog takes at most 1/20 of the time.</summary>
    private const int TimeShare = 20;

    private readonly StreamDefinition _stream = options.Definition;

    /// <summary>By <see cref="TableState.Id"/>: the position at which its table's last change has gone out.</summary>
    private Dictionary<string, Lsn> _ends = [];

    /// <summary>
    /// By topic: the position from which the topic gets its new snapshot. The catalog is not watched while the run finishes at a pin.
    /// </summary>
    private Dictionary<string, Lsn> _stale = [];

    /// <summary>By a partition's id and its new ancestors: the position from which the partition's entry gets those ancestors.</summary>
    private Dictionary<string, Lsn> _moves = [];
    private List<CatalogTable> _catalog = [];
    private TableSelection? _selection;

    /// <summary>The state that <see cref="_selection"/> was made for. Its tables can change without new WAL.</summary>
    private StreamState? _selectedFor;

    /// <summary>The LSN that the decoder had replayed when <see cref="_catalog"/> was read.</summary>
    private Lsn _replayed;

    /// <summary>The publication still publishes some operations, so it can restrict updates. The next job changes that.</summary>
    private bool _isRestricting;
    private TimeSpan _readTime;

    /// <summary>The one background job on the primary. Its result is null if it has unpublished tables or failed.</summary>
    private Task<Admission?>? _job;
    private CancellationTokenSource? _jobEnd;

    /// <summary>The topics that the destination was last asked about, the timestamp of that request, and the refusals by topic.</summary>
    private (string[] Topics, long At, Dictionary<string, StreamException> Refused) _asked = ([], 0, []);

    /// <summary>The tables that are ready for their snapshot; null until a job has admitted some. It ends the decoding run.</summary>
    public Admission? Admission { get; private set; }

    /// <summary>Waits until the next look at the catalog is due, or until the background job ends.</summary>
    public async Task PauseAsync(CancellationToken cancellation)
    {
        var pause = Task.Delay(TimeShare * _readTime > options.PollInterval ? TimeShare * _readTime : options.PollInterval, cancellation);
        await Task.WhenAny(pause, _job ?? pause);
        cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>
    /// Looks at the catalog once. Retires the tables that have ended, notes the topics that need a new snapshot, and starts a background
    /// job that adds tables to the publication or removes them.
    /// </summary>
    public async Task LookAsync(NpgsqlConnection decoder, CancellationToken cancellation)
    {
        if (_job is { IsCompleted: true })
        {
            Admission = await _job;
            await EndJobAsync();

            // The catalog may not show yet what the job has done.
            await Task.Delay(Admission is null ? options.PollInterval : TimeSpan.Zero, cancellation);
            if (Admission is not null)
            {
                return;
            }
        }

        var selection = await ReadAsync(decoder, cancellation);
        await RetireAsync(selection.RemovedIn(destination.State), cancellation);
        var refused = await RefusedAsync(selection.NewIn(destination.State, selection.StaleIn(destination.State)), cancellation);
        selection = refused.Count == 0 ? selection : new TableSelection(_stream, _catalog, destination.State, refused);

        // A table may have been adopted since the catalog was read.
        var ended = selection.EndedIn(destination.State).FindAll(table => !table.IsAdopted || table.Since < _replayed);
        await RetireEndedAsync(ended, cancellation);

        // The definition's table list takes effect once none of its tables waits for a snapshot.
        if (destination.Position.Scope?.SequenceEqual(_stream.Tables) != true && selection.NewIn(destination.State).Count == 0)
        {
            await destination.CommitAsync(
                null, state => state with { Position = state.Position! with { Scope = _stream.Tables } }, cancellation);
        }

        await NoteMovesAsync(selection, cancellation);
        _stale = await EndsAsync(selection.StaleIn(destination.State), _stale, cancellation);
        status.Selected(selection);
        if (_job is null)
        {
            var due = _stale.Keys.Where(topic => destination.Position.Lsn >= _stale[topic]).ToHashSet(StringComparer.Ordinal);
            await StartJobAsync(selection.SurplusIn(destination.State), selection.NewIn(destination.State, due), cancellation);
        }
    }

    public async ValueTask DisposeAsync() => await EndJobAsync();

    /// <summary>Selects the stream's tables. The catalog is read again only if the decoder has replayed more WAL.</summary>
    private async Task<TableSelection> ReadAsync(NpgsqlConnection decoder, CancellationToken cancellation)
    {
        var replayed = await decoder.LsnAsync("pg_last_wal_replay_lsn()", cancellation);
        if (_selection is null || replayed != _replayed)
        {
            long began = Stopwatch.GetTimestamp();
            await Catalog.RequireDatabaseAsync(decoder, _stream, cancellation);
            _catalog = await Catalog.TablesAsync(decoder, _stream, cancellation);
            if (!destination.Position.IsOf(await Catalog.PublicationAsync(decoder, _stream, cancellation)))
            {
                throw Catalog.PublicationChanged(_stream);
            }

            if (destination.Position.Format < StreamPosition.CurrentFormat)
            {
                await destination.CommitAsync(null, Upgrade, cancellation);
            }

            _isRestricting = await Catalog.RestrictsAsync(decoder, _stream, cancellation);
            await layouts.FollowAsync(decoder, cancellation);

            // The first read fetches the catalog's pages from storage, so its duration says nothing about later reads.
            _readTime = _selection is null ? TimeSpan.Zero
                : TimeSpan.FromTicks(Math.Min(Stopwatch.GetElapsedTime(began).Ticks, options.PollInterval.Ticks / 2));
            _selection = null;
            _replayed = replayed;
        }

        var state = destination.State;
        if (_selection is null || state.Tables != _selectedFor?.Tables)
        {
            _selection = new TableSelection(_stream, _catalog, state);
            _selectedFor = state;
        }

        return _selection;
    }

    /// <summary>A state of format 2 or less has no scope, and knows the ancestors of a partition only by their names.</summary>
    private StreamState Upgrade(StreamState state)
    {
        var oids = _catalog.DistinctBy(table => table.Name).ToDictionary(table => table.Name, table => table.Oid);
        var partitions = state.Live.Where(table => table.Ancestors.Count > 0 && table.Ancestors.All(oids.ContainsKey));
        return state.Change(partitions, table => table with { AncestorOids = [.. table.Ancestors.Select(name => oids[name])] }) with
        {
            Position = state.Position! with { Format = StreamPosition.CurrentFormat, Scope = state.Tables.IsEmpty ? null : _stream.Tables },
        };
    }

    /// <summary>The topics of these tables that the destination refuses, with the reasons. The answer is cached for a while.</summary>
    private async Task<Dictionary<string, StreamException>> RefusedAsync(List<WantedTable> added, CancellationToken cancellation)
    {
        string[] topics = WantedTable.TopicsOwnedBy(added);
        if (!topics.SequenceEqual(_asked.Topics) || Stopwatch.GetElapsedTime(_asked.At) > options.AdvanceInterval)
        {
            var refused = new Dictionary<string, StreamException>(StringComparer.Ordinal);

            // One request for all topics is cheaper, but reports only the first obstacle.
            foreach (string topic in await destination.ObstacleAsync(topics, cancellation) is null ? [] : topics)
            {
                if (await destination.ObstacleAsync([topic], cancellation) is { } obstacle)
                {
                    refused[topic] = obstacle;
                }
            }

            _asked = (topics, Stopwatch.GetTimestamp(), refused);
        }

        return _asked.Refused;
    }

    /// <summary>
    /// For each key, the end of the WAL when the key was first seen: its value in <paramref name="known"/>, or else the current end.
    /// </summary>
    private async Task<Dictionary<string, Lsn>> EndsAsync(
        IReadOnlyCollection<string> keys, Dictionary<string, Lsn> known, CancellationToken cancellation)
    {
        var end = keys.All(known.ContainsKey) ? default : (await reader.InspectAsync(cancellation)).End;
        return keys.ToDictionary(key => key, key => known.GetValueOrDefault(key, end), StringComparer.Ordinal);
    }

    /// <summary>Updates the entries of a renamed root's partitions. They keep former names until the table list is in effect.</summary>
    private async Task NoteMovesAsync(TableSelection selection, CancellationToken cancellation)
    {
        var moved = selection.MovedIn(destination.State).ToDictionary(move => $"{move.Entry.Id} {string.Join(' ', move.Ancestors)}");
        _moves = await EndsAsync(moved.Keys, _moves, cancellation);
        var due = moved.Where(move => destination.Position.Lsn >= _moves[move.Key]).Select(move => move.Value).ToList();
        if (due.Count > 0 && destination.Position.Scope?.SequenceEqual(_stream.Tables) == true)
        {
            // The decoder may have changed an entry since.
            await destination.CommitAsync(
                null,
                state => state.With(due.Where(move => ReferenceEquals(state.Tables.GetValueOrDefault(move.Entry.Id), move.Entry))
                    .Select(move => move.Entry.Under(move.Ancestors))),
                cancellation);
        }
    }

    private async Task RetireEndedAsync(List<TableState> ended, CancellationToken cancellation)
    {
        _ends = await EndsAsync(ended.ConvertAll(table => table.Id), _ends, cancellation);
        await RetireAsync(ended.FindAll(table => destination.Position.Lsn >= _ends[table.Id]), cancellation);
    }

    private async Task RetireAsync(List<TableState> tables, CancellationToken cancellation)
    {
        if (tables.Count > 0)
        {
            // The decoder may have given an entry to another table since.
            await destination.CommitAsync(
                null,
                state => state.Retire(tables.FindAll(table => state.Tables.GetValueOrDefault(table.Id)?.Since == table.Since), _stream),
                cancellation);
            tables.ForEach(table => logger.TableRetired(UserText.Quote(table.Table.ToString()), table.Topic));
        }
    }

    private async Task StartJobAsync(List<CatalogTable> surplus, List<WantedTable> added, CancellationToken cancellation)
    {
        if (surplus.Count == 0 && added.Count == 0 && !_isRestricting)
        {
            status.WaitFor(null);
            return;
        }

        await destination.RequireUnfencedAsync(cancellation);
        _jobEnd = new CancellationTokenSource();
        _job = RunJobAsync(surplus, added, _jobEnd.Token);
    }

    private async Task<Admission?> RunJobAsync(List<CatalogTable> surplus, List<WantedTable> added, CancellationToken cancellation)
    {
        try
        {
            // A job without any tables only lifts the publication's restrictions, which UnpublishAsync does too.
            if (surplus.Count > 0 || added.Count == 0)
            {
                await setup.UnpublishAsync(surplus, cancellation);
            }

            return added.Count > 0 && await setup.AdmitAsync(added, cancellation, skipsLocked: true) is { Tables.Count: > 0 } admission
                ? admission : null;
        }
        catch (Exception e) when (Failures.Of(e, _stream) is { IsTransient: true } failure)
        {
            status.WaitFor($"The stream publishes changes, but cannot change its tables now. {failure.Message}");
            return null;
        }
    }

    private async Task EndJobAsync()
    {
        if (_jobEnd is not null)
        {
            await _jobEnd.CancelAsync();
            await ((Task)_job!).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _jobEnd.Dispose();
        }

        (_job, _jobEnd) = (null, null);
    }
}
