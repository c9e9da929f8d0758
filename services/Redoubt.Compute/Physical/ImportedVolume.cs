using System.Diagnostics;
using Redoubt.Compute.Architectures;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Follow;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;
using Redoubt.Migration.Physical;
using Redoubt.Protocol;
using Redoubt.Wal;
using static Redoubt.Orchestration.Imports.PhysicalImport;

namespace Redoubt.Compute.Physical;

/// <summary>Writes the volume during one epoch of a physical import: a base backup as import items, then the source's records.</summary>
internal sealed class ImportedVolume(ComputeOptions options, VolumeWriter writer)
{
    /// <summary>At most 512 MiB. Storage takes longer to apply that than the second between two of its reports.</summary>
    private const ulong MostUnappliedItems = 2048;

    private readonly GroupRouter _groups = new(options.Shape.Groups);
    private RecordRouter? _router;
    private volatile uint _closingXid;
    private volatile int _unloggedCreated;

    /// <summary>The import's progress as stored in the volume; null while the volume is empty.</summary>
    public PhysicalRecord? Record { get; private set; }

    /// <summary>The control state (counters) after the last record that was added; null while the volume is empty.</summary>
    public ControlState? Control { get; private set; }

    /// <summary>True while the volume has part of a base backup, which only a new epoch removes.</summary>
    public bool IsPartial { get; private set; }

    /// <summary>The transaction that closes the source; the WAL ends before its commit. 0: there is none.</summary>
    public uint ClosingXid { get => _closingXid; set => _closingXid = value; }

    /// <summary>How many unlogged relations the records of this epoch have created.</summary>
    public int UnloggedCreated => _unloggedCreated;

    /// <summary>
    /// Whether the copy must wait until storage has applied more of it. Storage's own back-pressure measures distances between LSNs, but an
    /// import item advances the LSN only by 1. Without this check the whole backup could pile up in the log.
    /// </summary>
    public bool IsAheadOfStorage =>
        Enumerable.Range(0, options.Shape.Groups).Min(group => writer.PageReadPoint(group).At) + MostUnappliedItems < writer.Vdl;

    /// <summary>Reads how far earlier epochs have come.</summary>
    public async Task LoadAsync(ILogger logger, CancellationToken cancellation)
    {
        if (writer.Volume.IsNew)
        {
            return;
        }

        writer.FixReadFloor();
        var targets = new ReadTargets(writer, options.Zone);
        var data = await new BootstrapReader(targets, options.Shape.Groups, fetcher: null, logger).ReadAsync(cancellation);
        var control = VolumeEnd.ControlOf(data, writer.Volume);

        // The architecture is checked now, before the cutover closes the source for a PostgreSQL that could not start here.
        new ArchitectureGuard(options).Check(ArchitectureRecord.Find(data.Files), logger);
        Begin(PhysicalRecord.Find(data.Files) ?? throw new InvalidOperationException("the volume has no physical import"), control);
    }

    /// <summary>Takes a base backup into the empty volume. Nothing is written to the local disk.</summary>
    /// <param name="backup">The backup, which must not have been started.</param>
    /// <param name="goesOn">Receives the bytes copied and their total. Returning false abandons the copy.</param>
    public async Task CopyAsync(BaseBackup backup, string slot, Func<long, long, bool> goesOn, CancellationToken cancellation)
    {
        var control = await backup.StartAsync(slot, cancellation);
        var importer = new Importer(writer, options.PgVersion, _groups);
        IsPartial = true;
        backup.Tablespaces.ForEach(importer.AddTablespace);
        backup.Databases.ForEach(importer.AddDatabase);
        backup.SmallFiles.ForEach(file => importer.AddFile(file.Path, file.Contents));
        long copied = 0, total = backup.PageFiles.Sum(file => (long)file.Blocks) * PageRedo.PageSize;
        foreach (var file in backup.PageFiles)
        {
            importer.AddSize(file.First, file.First.Block + file.Blocks);
            for (uint at = 0; at < file.Blocks && await backup.ReadAsync(file, at, cancellation) is { IsEmpty: false } pages;)
            {
                copied += pages.Length;
                for (; !pages.IsEmpty; pages = pages[PageRedo.PageSize..], at++)
                {
                    // Pages of zeros are skipped, except in an SLRU: its file exists only as long as storage has a page of it.
                    var page = pages.Span[..PageRedo.PageSize];
                    if (file.First.IsSlru || page.ContainsAnyExcept((byte)0))
                    {
                        importer.AddPage(file.First with { Block = file.First.Block + at }, page, cancellation);
                    }
                }

                if (!goesOn(copied, total))
                {
                    return;
                }
            }
        }

        var end = await backup.StopAsync(cancellation);
        var record = new PhysicalRecord(PhysicalRecord.CurrentFormat, options.Volume, Stage.Following, end.Value)
        {
            BackupStart = control.Lsn.Value,
        };
        importer.AddFile(PhysicalRecord.Path, record.Encode());
        new ArchitectureGuard(options).AddTo(importer); // the check has found the source's to be the same
        await importer.FinishAsync(control, cancellation);
        IsPartial = false;
        Begin(record, control);
    }

    /// <summary>Adds the source's next record.</summary>
    /// <returns>False for the commit that closes the source, which is not added.</returns>
    /// <exception cref="ImportFailedException">The record can be neither stored nor skipped safely.</exception>
    public bool Add(WalRecord record)
    {
        if (record.IsCommit && record.Xid != 0 && record.Xid == _closingXid)
        {
            return false;
        }

        if (record.End.Value <= Record!.BackupEnd && ForeignWal.CopiesFiles(record))
        {
            throw new ImportFailedException(
                "CREATE DATABASE with STRATEGY FILE_COPY or ALTER DATABASE SET TABLESPACE ran on the source during the base backup");
        }

        if (Control!.WalLevel == 0)
        {
            throw new ImportFailedException("The source has run with wal_level = minimal, so its WAL lacks changes");
        }

        _unloggedCreated += ForeignWal.CreatesUnlogged(record) ? 1 : 0;
        try
        {
            Append(ForeignWal.Adopt(Control, record));
        }
        catch (UnsupportedRecordException e)
        {
            throw new ImportFailedException($"The source's WAL cannot be stored ({e.Message.TrimEnd('.')}), so remove what writes that");
        }

        return true;
    }

    /// <summary>Sends what was added, and blocks while storage does not keep up.</summary>
    public void Ship(CancellationToken cancellation)
    {
        writer.Ship();
        writer.WaitForRoom(cancellation);
    }

    /// <summary>Records the next stage after the source's last record, and waits for a write quorum.</summary>
    public async Task KeepAsync(PhysicalRecord record, CancellationToken cancellation)
    {
        Append(KeptFile.Here(Control!, PhysicalRecord.Path, record.Encode()).AsRead);
        writer.Ship();
        await writer.WhenDurableAsync(Control!.Lsn).WaitAsync(cancellation);
        Record = record;
    }

    private void Begin(PhysicalRecord record, ControlState control) =>
        (Record, Control, _router) = (record, control, new RecordRouter(options.PgVersion, _groups, control, new LogFacts(control, [])));

    private void Append(WalRecord record)
    {
        ulong groups = _router!.GroupsOf(record);
        if (options.Shape.Groups == 1)
        {
            Control!.Apply(options.PgVersion, record); // with several groups the router does
        }

        groups = record.Bytes.Length > LogFrame.MaxBodyLength ? _groups.All : groups;
        writer.Add(LogEntryKind.WalRecord, record.Start, record.End, groups, record.Bytes, Stopwatch.GetTimestamp());
    }
}
