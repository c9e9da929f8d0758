using System.Buffers.Binary;
using Redoubt.Compute.Cache;
using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Unlogged;

/// <summary>Manages the unlogged relations' local files, and the list that is kept beside a cleanly stopped directory.</summary>
internal sealed class UnloggedFiles(string root, PgVersion version)
{
    /// <summary>Written by pgshim's state/unlogged.c. The path is relative to the data directory.</summary>
    public const string GenerationPath = "pg_stat_tmp/redoubt.generation";

    private readonly string _list = root + ".unlogged";
    private readonly string _unsaved = Path.Combine(Path.GetDirectoryName(root)!, Control.Environments.ComputeEnvironment.UnsavedMark);

    public string NameOf(in PageKey fork, uint segment) => RelPath.RelationFile(version, fork.Rel, fork.Fork, segment);

    public string PathOf(in PageKey fork, uint segment) => Path.Combine(root, NameOf(fork, segment));

    /// <summary>A fork's size in blocks, according to the page map; null if the fork has no file.</summary>
    public uint? BlocksOf(in PageKey fork, PageMap map)
    {
        uint? blocks = null;
        for (uint segment = 0; (blocks ?? 0) == segment * RelPath.SegmentBlocks; segment++)
        {
            var file = map.Look(FileId.Of(NameOf(fork, segment)), MapEntry.OfFile);
            if (file.Serial == 0)
            {
                break;
            }

            blocks = (blocks ?? 0) + (uint)(file.Length / PageRedo.PageSize);
        }

        return blocks;
    }

    /// <summary>The contents of the generation file; empty if pgshim has written none.</summary>
    public byte[] ReadGeneration()
    {
        string path = Path.Combine(root, GenerationPath);
        return File.Exists(path) ? File.ReadAllBytes(path) : [];
    }

    /// <summary>Keeps the list for a start that finds <paramref name="checkpoint"/> as the last record.</summary>
    public void Leave(UnloggedList list, Lsn checkpoint)
    {
        byte[] position = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(position, checkpoint.Value);
        SealedFile.Write(_list, [.. position, .. list.Encode()]);
        if (!list.IsComplete)
        {
            File.WriteAllBytes(_unsaved, []);
        }
    }

    /// <summary>A reused directory's list; null if it is damaged, or was left at another record than <paramref name="last"/>.</summary>
    public UnloggedList? Take(Lsn last)
    {
        byte[] file = SealedFile.TryRead(_list) ?? [];
        Forget();
        return file.Length > sizeof(ulong) && BinaryPrimitives.ReadUInt64LittleEndian(file) == last.Value
            ? UnloggedList.Decode(file[sizeof(ulong)..])
            : null;
    }

    public void Forget()
    {
        File.Delete(_list);
        File.Delete(_unsaved);
    }
}
