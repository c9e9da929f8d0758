using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;
using Google.Protobuf;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>What a data directory needs beside pages, at an LSN.</summary>
internal sealed class BootstrapReads(SegmentLedger ledger, PageReads reads, CounterReads counters, Applier applier)
{
    private const int ForksPerChunk = 4096;
    private const int BytesPerChunk = 1 << 20;

    /// <summary>Everything small at a read point; sizes of this group's part of each fork.</summary>
    /// <exception cref="SegmentNotReadyException">Not complete, not applied, or the counters at exactly this LSN can no longer be made.</exception>
    public async Task<List<BootstrapChunk>> ReadAsync(GetBootstrapRequest request, CancellationToken cancellation)
    {
        await reads.BeginAsync(request.Epoch, request.ReadPoint, request.CompleteAt, cancellation).ConfigureAwait(false);
        try
        {
            return Read(request);
        }
        finally
        {
            ledger.Horizon.EndRead(request.ReadPoint);
        }
    }

    /// <summary>The state file of a replication slot at a read point; empty: there is no such slot.</summary>
    /// <exception cref="SegmentNotReadyException">Not complete, or not applied.</exception>
    public async Task<ByteString> ReadSlotAsync(GetSlotRequest request, CancellationToken cancellation)
    {
        await reads.BeginAsync(request.Epoch, request.ReadPoint, request.CompleteAt, cancellation).ConfigureAwait(false);
        try
        {
            using var lease = reads.Acquire(request.CompleteAt);
            byte[] name = StoreKeys.PathName(KeptFile.PathOfSlot(request.Name));
            return lease.Store.Newest(StoreKeys.SmallFile, name, request.ReadPoint, out _) is [1, ..] value
                ? ByteString.CopyFrom(value.AsSpan(1))
                : ByteString.Empty;
        }
        finally
        {
            ledger.Horizon.EndRead(request.ReadPoint);
        }
    }

    private List<BootstrapChunk> Read(GetBootstrapRequest request)
    {
        var (at, completeAt) = (request.ReadPoint, request.CompleteAt);
        using var lease = reads.Acquire(completeAt);
        var store = lease.Store;
        var chunks = new List<BootstrapChunk>();
        var chunk = new BootstrapChunk();
        if (counters.At(store, at, completeAt) is { } control)
        {
            chunk.Control = ByteString.CopyFrom(control);
        }

        AddSmall(store, at, chunk);
        int bytes = 0;
        var packed = new List<PackedFork>();
        var rows = new BootstrapRows(store, request);
        rows.ForEachUndecided(applier, file =>
        {
            chunk.Undecided.Add(file);
            if (chunk.Undecided.Count == ForksPerChunk)
            {
                Next();
            }
        });
        rows.ForEachFork(fork =>
        {
            if (request.PacksForks && fork.Fork < Fork.SlruXact)
            {
                packed.Add(fork);
            }
            else
            {
                chunk.Forks.Add(ToMessage(fork, store, at));
            }

            if (chunk.Forks.Count + packed.Count == ForksPerChunk)
            {
                Next();
            }
        });
        rows.ForEachFile((path, contents) =>
        {
            chunk.Files.Add(new SmallFile { Path = path, Contents = UnsafeByteOperations.UnsafeWrap(contents) });
            bytes += contents.Length;
            if (bytes > BytesPerChunk)
            {
                Next();
            }
        });
        store.ForEachNewest(StoreKeys.Prepared, [], at, (name, value) =>
        {
            if (value[0] == 1)
            {
                chunk.Prepared.Add(new PreparedTransaction
                {
                    FullXid = BinaryPrimitives.ReadUInt64BigEndian(name),
                    State = ByteString.CopyFrom(value.AsSpan(1)),
                });
                bytes += value.Length;
                if (bytes > BytesPerChunk)
                {
                    Next();
                }
            }
        });
        Next();
        return chunks;

        void Next()
        {
            chunk.PackedForks = ByteString.CopyFrom(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(packed)));
            packed.Clear();
            chunks.Add(chunk);
            chunk = new BootstrapChunk();
            bytes = 0;
        }
    }

    private static ForkSize ToMessage(PackedFork fork, PageStore store, ulong at)
    {
        var rel = fork.Rel;
        var size = new ForkSize { Spc = rel.SpcOid, Db = rel.DbOid, Rel = rel.RelNumber, Fork = (uint)fork.Fork, Blocks = fork.Blocks };
        if (fork.Fork >= Fork.SlruXact)
        {
            size.SlruFiles.AddRange(SlruFiles.At(store, fork.Fork, at));
        }

        return size;
    }

    private static void AddSmall(PageStore store, ulong at, BootstrapChunk chunk)
    {
        store.ForEachNewest(StoreKeys.Database, [], at, (name, value) =>
        {
            if (value[0] == 1)
            {
                chunk.Databases.Add(new Database
                {
                    Oid = BinaryPrimitives.ReadUInt32BigEndian(name),
                    Spc = BinaryPrimitives.ReadUInt32BigEndian(name.AsSpan(4)),
                });
            }
        });
        store.ForEachNewest(StoreKeys.Tablespace, [], at, (name, value) =>
        {
            if (value[0] == 1)
            {
                chunk.Tablespaces.Add(new Tablespace
                {
                    Oid = BinaryPrimitives.ReadUInt32BigEndian(name.AsSpan(4)),
                    Path = Encoding.UTF8.GetString(value.AsSpan(1)),
                });
            }
        });
        store.ForEachNewest(StoreKeys.Origin, [], at, (name, value) =>
        {
            if (value[0] == 1)
            {
                chunk.Origins.Add(new OriginProgress
                {
                    Origin = BinaryPrimitives.ReadUInt16BigEndian(name),
                    RemoteLsn = BinaryPrimitives.ReadUInt64LittleEndian(value.AsSpan(1)),
                    LocalLsn = BinaryPrimitives.ReadUInt64LittleEndian(value.AsSpan(9)),
                });
            }
        });
    }

    /// <summary>The volume's <c>system_identifier</c>; 0: this group has none, or has not applied it yet.</summary>
    public ulong SystemIdentifier()
    {
        using var lease = reads.Acquire(0);
        return lease.Store.Newest(StoreKeys.Control, [], lease.Store.ReadApplied(), out _) is { } control ? ControlState.Decode(control).SystemIdentifier : 0;
    }
}
