using System.Text.Json;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Clusters;

/// <summary>
/// <c>branches/</c> in a cluster's folder: <c>VOLUME.json</c> for every branch, a folder <c>VOLUME</c> while it has a compute, and
/// <c>VOLUME.detach</c> while it is being detached.
/// </summary>
internal sealed class BranchFolder(ClusterPaths paths)
{
    private const string Unlisted = "unlisted";

    /// <summary>False for a cluster that has never had a branch.</summary>
    public bool Exists => Directory.Exists(paths.Branches);

    /// <summary>The volumes that have a record.</summary>
    public IEnumerable<string> Volumes => Entries("*.json").Select(file => Path.GetFileNameWithoutExtension(file)).Where(IsVolume);

    /// <summary>The branches' ports. The cluster must never listen on one of them, or a branch's URI would lead to the cluster.</summary>
    public IReadOnlySet<int> Ports => Volumes.Select(volume => TryRead(volume)?.Port ?? 0).ToHashSet();

    public string RecordFile(string volume) => Path.Combine(paths.Branches, volume + ".json");

    public string ComputeFolder(string volume) => Path.Combine(paths.Branches, volume);

    /// <summary>Has the superuser's password while the branch has a compute.</summary>
    public string PasswordFile(string volume) => Path.Combine(ComputeFolder(volume), "superuser-password");

    /// <summary>Reads a branch's record; null if the file is missing or damaged.</summary>
    public BranchRecord? TryRead(string volume)
    {
        try
        {
            var record = JsonSerializer.Deserialize(File.ReadAllBytes(RecordFile(volume)), FileJson.Indented.BranchRecord);
            return record is { Name: not null, Password: not null, AppPassword: not null, Scripts: not null } ? record : null;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException or JsonException)
        {
            return null;
        }
    }

    public BranchRecord Require(Branch branch) => TryRead(branch.Volume) ?? throw new CliException(Lost(branch));

    /// <summary>Why a branch without a record cannot be used.</summary>
    public string Lost(Branch branch) => $"The scripts and passwords of branch {branch.Name} are lost, because {RecordFile(branch.Volume)} "
        + "is missing or damaged; put that file back, or delete the branch.";

    /// <summary>Writes a record durably, whole or not at all.</summary>
    public void Write(string volume, BranchRecord record)
    {
        _ = UserFolders.CreateInside(paths.Branches);
        WholeFile.Replace(RecordFile(volume), JsonSerializer.Serialize(record, FileJson.Indented.BranchRecord), isDurable: true);
        NativeIo.SyncDirectory(paths.Branches);
    }

    /// <summary>Reserves the branches' ports, before others are chosen. A branch whose port is taken or missing gets a new one.</summary>
    public void KeepPorts()
    {
        // Records are grouped by name, because an interrupted reset leaves two records of one branch.
        var records = Volumes.Select(volume => (Volume: volume, Record: TryRead(volume)!)).Where(each => each.Record is not null);
        var kept = new HashSet<int>();
        foreach (var branch in records.GroupBy(each => each.Record.Name).Where(b => !IsKept(b.First().Record.Port)).ToList())
        {
            int port = FreePorts.Take(1)[0];
            foreach (var (volume, record) in branch)
            {
                Write(volume, record with { Port = port });
            }
        }

        bool IsKept(int port) => kept.Add(port) && FreePorts.TryKeep(port);
    }

    /// <summary>Whether the rows of the branch's unlogged tables exist only in its stopped compute's folder, and not in storage.</summary>
    public bool HasUnsavedRows(string volume) =>
        File.Exists(Path.Combine(ComputeFolder(volume), "data", Control.Environments.ComputeEnvironment.UnsavedMark));

    public void Delete(string volume)
    {
        if (HasUnsavedRows(volume))
        {
            Folders.Delete(ComputeFolder(volume));
        }

        File.Delete(RecordFile(volume));
    }

    /// <summary>Keeps the record of a branch that storage does not list: its scripts and passwords exist nowhere else.</summary>
    public void SetAside(string volume) =>
        File.Move(RecordFile(volume), Path.ChangeExtension(RecordFile(volume), Unlisted), overwrite: true);

    /// <summary>Undoes <see cref="SetAside"/>; false when there is no such record.</summary>
    public bool TryBringBack(string volume)
    {
        string aside = Path.ChangeExtension(RecordFile(volume), Unlisted);
        if (!File.Exists(aside))
        {
            return false;
        }

        File.Move(aside, RecordFile(volume));
        return true;
    }

    /// <summary>Deletes the records that failed resets of a deleted branch have left.</summary>
    public void DeleteNamed(string name) => Volumes.Where(volume => TryRead(volume)?.Name == name).ToList().ForEach(Delete);

    /// <summary>Notes durably that a branch is closed for the cluster that copies it.</summary>
    public void MarkDetaching(string volume, string cluster)
    {
        WholeFile.Replace(Path.Combine(paths.Branches, volume + ".detach"), cluster, isDurable: true);
        NativeIo.SyncDirectory(paths.Branches);
    }

    /// <summary>
    /// Maps each volume that is being detached to its new cluster's name. If that cluster is gone, the <c>.detach</c> file is deleted: the
    /// branch reopens, and must not be deleted should the cluster come back.
    /// </summary>
    public Dictionary<string, string> SettleDetaching()
    {
        var found = new Dictionary<string, string>();
        foreach (string mark in Entries("*.detach"))
        {
            string volume = Path.GetFileNameWithoutExtension(mark), cluster = File.ReadAllText(mark);
            if (RestoreFiles.CopiedBy(paths, cluster)?.Volume.ToString("D") == volume)
            {
                found[volume] = cluster;
            }
            else
            {
                File.Delete(mark);
                NativeIo.SyncDirectory(paths.Branches);
            }
        }

        return found;
    }

    /// <summary>The names of the branches that have not expired, as far as the records tell.</summary>
    public List<string> Names()
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var records = Volumes.Select(TryRead).OfType<BranchRecord>().Where(r => r.ExpiresUnixMs == 0 || r.ExpiresUnixMs > now);
        return [.. records.Select(r => r.Name).Distinct().Order(StringComparer.Ordinal)];
    }

    /// <summary>Kills the PostgreSQL processes that a killed supervisor has left, and deletes folders without unsaved rows.</summary>
    public void DeleteComputeFolders()
    {
        foreach (string folder in Entries("*").Where(entry => IsVolume(Path.GetFileName(entry)) && Directory.Exists(entry)))
        {
            ProcessTree.WaitUntilGone(ProcessTree.BeginKillIn(folder, "postgres"));
            if (!HasUnsavedRows(Path.GetFileName(folder)))
            {
                Folders.Delete(folder);
            }
        }
    }

    private static bool IsVolume(string name) => Guid.TryParseExact(name, "D", out _);

    private string[] Entries(string pattern) => Exists ? Directory.GetFileSystemEntries(paths.Branches, pattern) : [];
}
