using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Sessions.State;

namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>A pooled session's state as of the end of its last transaction. It depends on no backend and on no server.</summary>
internal sealed class SessionImage(int processId, byte[] identity, StatementCatalog catalog)
{
    private readonly Bytes[] _kept = new Bytes[Sections.Kept.Length];
    private readonly StatementDirectory _statements = new(catalog);
    private readonly long _loggedInAt = catalog.NextId();
    private Bytes _unnamed;
    private long _commitEnd;
    private FlushedWal? _commitIn;

    public int ProcessId => processId;

    /// <summary>See <see cref="Sections.Identity"/>.</summary>
    public ReadOnlySpan<byte> Identity => identity;

    /// <summary>What pins the session; the rest of the image may then be incomplete.</summary>
    public Obstacle? Obstacle { get; private set; }

    public int IdleTimeoutMs { get; private set; }

    /// <summary><c>redoubt.replica_transactions</c>.</summary>
    public bool HasReplicaTransactions { get; private set; }

    /// <summary>The WAL that has its last commit, if that was asynchronous and is not known to be flushed.</summary>
    public FlushedWal? UnflushedIn => _commitIn?.End < _commitEnd ? _commitIn : null;

    private static ReadOnlySpan<byte> CloseUnnamed => "C\0\0\0\u0006S\0"u8;

    private static ReadOnlySpan<byte> ParseEmptyAndSync => "P\0\0\0\u0008\0\0\0\0S\0\0\0\u0004"u8;

    /// <summary>Applies a section of a report. Those that are about the backend are ignored.</summary>
    public void Apply(char tag, ReadOnlySpan<byte> section)
    {
        switch (tag)
        {
            case Sections.Unnamed:
                _unnamed.Set(section);
                break;
            case Sections.Options:
                HasReplicaTransactions = section is [_, _, _, _, 1, ..];
                IdleTimeoutMs = BinaryPrimitives.ReadInt32LittleEndian(section);
                break;
            case Sections.Obstacles:
                Obstacle = section.IsEmpty ? null : SessionState.Parse([(byte)'2', .. section]).Obstacle;
                break;
            case Sections.Prepared or Sections.Deallocated:
                _statements.Apply(tag, section);
                break;
            case var _ when Sections.Kept.IndexOf(tag, StringComparison.Ordinal) is >= 0 and var index:
                _kept[index].Set(section);
                break;
        }
    }

    /// <summary>A statement's definition, which begins with its text and a zero; empty if there is none.</summary>
    public ReadOnlySpan<byte> DefinitionOf(string name) => name.Length == 0 ? _unnamed.Span : _statements.DefinitionOf(name);

    public void NoteCommit(FlushedWal wal, long end) => (_commitIn, _commitEnd) = (wal, end);

    /// <summary>Notes that the backend has confirmed a handover. That backend reports the flush of the last commit from now on.</summary>
    public void NoteHandover(FlushedWal wal, bool withUnnamed)
    {
        _commitIn = UnflushedIn is null ? null : wal;
        if (!withUnnamed)
        {
            _unnamed.Set([]);
        }
    }

    /// <summary>Writes the messages that give a backend this state.</summary>
    /// <param name="output">Must be empty.</param>
    /// <param name="withUnnamed">False if the client's first message replaces the unnamed statement.</param>
    public void WriteHandover(ArrayBufferWriter<byte> output, StatementLibrary library, bool withUnnamed)
    {
        Span<byte> number = stackalloc byte[sizeof(long)];
        output.Write(Frames.Flush);
        output.Write<byte>([ReportReader.Type, 0, 0, 0, 0]);
        BinaryPrimitives.WriteInt32LittleEndian(number, processId);
        Sections.Write(output, Sections.ProcessId, number[..sizeof(int)]);
        for (int i = 0; i < Sections.Kept.Length; i++)
        {
            Sections.Write(output, Sections.Kept[i], _kept[i].Span);
        }

        if (UnflushedIn is not null)
        {
            BinaryPrimitives.WriteInt64LittleEndian(number, _commitEnd);
            Sections.Write(output, Sections.Commit, number);
        }

        if (library.RenewedAt < _loggedInAt)
        {
            library.RenewedAt = catalog.NextId();
            Sections.Write(output, Sections.Newer, []);
        }

        library.Bind(output, _statements);
        var unnamed = withUnnamed ? _unnamed.Span : default;
        Sections.Write(output, Sections.Unnamed, unnamed);
        var message = MemoryMarshal.AsMemory(output.WrittenMemory).Span[(Frames.Flush.Length + 1)..];
        BinaryPrimitives.WriteInt32BigEndian(message, message.Length);
        output.Write(unnamed.IsEmpty ? CloseUnnamed : ParseEmptyAndSync);
    }

    /// <summary>Releases the session's statements when it ends.</summary>
    public void Release() => _statements.Release();

    // A reusable byte buffer. It keeps its array while that is neither too small nor far too large.
    private struct Bytes
    {
        private const int MaxSpareBytes = 4096;

        private byte[]? _array;
        private int _length;

        public readonly ReadOnlySpan<byte> Span => _array.AsSpan(0, _length);

        public void Set(ReadOnlySpan<byte> value)
        {
            int capacity = _array?.Length ?? 0;
            if (value.Length > capacity || capacity - value.Length > value.Length + MaxSpareBytes)
            {
                _array = new byte[value.Length + (value.Length / 4)];
            }

            value.CopyTo(_array);
            _length = value.Length;
        }
    }
}
