using System.Numerics;
using System.Runtime.InteropServices;

namespace Redoubt.Processes.PageMaps;

/// <summary>A locked bucket of the <see cref="PageMap"/>, and one key's entry in it. Do no I/O while it is held.</summary>
public unsafe ref struct MapHold : IDisposable
{
    // The bit fields of struct command_run.
    private const ulong FirstAndCount = 0xFFFFFF << 4, CycleRun = (4095 << 4) | (1 << 16);

    private readonly PageMap _map;
    private readonly Bucket* _bucket;
    private readonly FileId _file;
    private readonly uint _number;
    private uint _index;

    internal MapHold(PageMap map, Bucket* bucket, FileId file, uint number)
    {
        _map = map;
        _bucket = bucket;
        _file = file;
        _number = number;
        SharedLock.Enter(&bucket->_lock);
        _index = bucket->_first;
        while (_index != 0 && (Entry.Number != number || Entry.File != file))
        {
            _index = Entry._next;
        }
    }

    public readonly bool Exists => _index != 0;

    /// <summary>The key's entry. If it does not exist, this is the shared entry of all zeros, which must not be changed.</summary>
    public readonly ref MapEntry Entry => ref _map.Entries[_index];

    /// <summary>The bucket's change counter. While it stays the same, no page of the chunk has become absent.</summary>
    public readonly uint Changes => _bucket->_changes;

    /// <summary>Whether the chunk's extra entries have a B-tree page's cycle ID: <c>CYCLE_RUN</c> of map.h.</summary>
    public readonly bool HasCycleId
    {
        get
        {
            for (uint extra = Entry._extra; extra != 0; extra = _map.Entries[extra]._next)
            {
                foreach (ulong run in MemoryMarshal.Cast<byte, ulong>(_map.ContentsOf(extra)))
                {
                    if ((run & FirstAndCount) == CycleRun)
                    {
                        return true;
                    }
                }
            }

            return false;
        }
    }

    /// <summary>Returns the key's entry, and creates it if there is none.</summary>
    /// <exception cref="IOException">Shared memory is full.</exception>
    public ref MapEntry Create()
    {
        if (_index == 0)
        {
            _index = _map.Entries.Allocate(_number, _bucket->_first);
            Entry.File = _file;
            Volatile.Write(ref _bucket->_first, _index);
        }

        return ref Entry;
    }

    /// <summary>Bytes were written for those pages.</summary>
    public readonly void NoteStored(ushort pages)
    {
        _map.AddDirty(BitOperations.PopCount((uint)(pages & ~Entry.Dirty)));
        Entry.Stored |= pages;
        Entry.Dirty |= pages;
    }

    /// <summary>Those pages take no space any more. Pages of zeros stay so, and the others become absent.</summary>
    public readonly void Evict(ushort pages)
    {
        for (int i = 0; i < PageMap.ChunkPages; i++)
        {
            Entry.Sums[i] = ((pages >> i) & 1) != 0 && Entry.Sums[i] != PageSum.Zeros ? PageSum.Absent : Entry.Sums[i];
        }

        _map.AddDirty(-BitOperations.PopCount((uint)(pages & Entry.Dirty)));
        Entry.Stored &= (ushort)~pages;
        Entry.Dirty &= (ushort)~pages;
        _bucket->_changes++;
    }

    /// <summary>Frees the entry's extra entries, which for a chunk hold its command IDs.</summary>
    public readonly void RemoveExtras()
    {
        uint extra = Entry._extra;
        Entry._extra = 0;
        Entry.Commands = 0;
        while (extra != 0)
        {
            extra = _map.Entries.Release(extra);
        }
    }

    public void Remove()
    {
        _bucket->_changes++;
        if (_index == 0)
        {
            return;
        }

        RemoveExtras();
        _map.AddDirty(-BitOperations.PopCount(Entry.Dirty));
        ref uint link = ref _bucket->_first;
        while (link != _index)
        {
            link = ref _map.Entries[link]._next;
        }

        Volatile.Write(ref link, _map.Entries[_index]._next);
        _map.Entries.Release(_index);
        _index = 0;
    }

    public readonly void Dispose() => SharedLock.Exit(&_bucket->_lock);

    /// <summary><c>struct map_bucket</c>.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 16)]
    internal struct Bucket
    {
        internal uint _lock;
        internal uint _first;
        internal uint _changes;
    }
}
