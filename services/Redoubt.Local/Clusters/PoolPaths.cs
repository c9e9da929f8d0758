using System.Text.RegularExpressions;
using Redoubt.Control.Values;
using Redoubt.Local.Toolchain;
using Redoubt.Protocol;

namespace Redoubt.Local.Clusters;

/// <summary>The files of a local storage pool.</summary>
internal sealed partial record PoolPaths(string Folder)
{
    /// <summary>The value of <c>up --storage-pool</c> for dedicated storage.</summary>
    public const string None = "none";

    /// <summary>Ends the name of a pool's folder. It cannot collide with a cluster's, whose name has no dot.</summary>
    private const string Suffix = ".pool";

    public string Spec => Path.Combine(Folder, "pool.json");

    public string Key => Path.Combine(Folder, "pool.key");

    public string SupervisorPid => Path.Combine(Folder, "supervisor.pid");

    /// <summary>The folder of the <see cref="PendingOrders"/>.</summary>
    public string Orders => Path.Combine(Folder, "orders");

    /// <summary>The folder of the <see cref="PoolOwners"/>.</summary>
    public string Owners => Path.Combine(Folder, "owners");

    public string Restarts => Path.Combine(Folder, "restarts");

    /// <summary>Its lock, logs and certificates are laid out as a cluster's are.</summary>
    public ClusterPaths Common => new(Folder);

    /// <summary>What <c>up --storage-pool</c> calls it: its name, or its folder if that is not the usual one.</summary>
    public string Title => Path.GetDirectoryName(Folder) == Real(RepositoryLayout.Home) && Path.GetExtension(Folder) == Suffix
        ? Path.GetFileNameWithoutExtension(Folder)
        : Folder;

    /// <summary>The options that name this pool to <c>storage-pool</c>, for hints.</summary>
    public string Options => Title == Folder ? $"--dir {UserText.ShellWord(Folder)}" : $"--name {Title}";

    public static PoolPaths Of(string name, string? folder) => NamePattern().IsMatch(name) && name != None
        ? In(folder ?? Path.Combine(RepositoryLayout.Home, name + Suffix))
        : throw CliException.Usage(
            $"{UserText.Quote(name)} is not a valid pool name", $"use lower-case letters, digits and '-', at most 40, and not {None}.");

    /// <summary>The inverse of <see cref="Title"/>.</summary>
    public static PoolPaths Parse(string title) => title.Contains('/') ? In(title) : Of(title, null);

    public string DataOf(string node) => Path.Combine(Folder, node);

    /// <summary>An order to restart a node from a <see cref="NodeBuild"/>. The supervisor deletes it once the node has stopped.</summary>
    public string RestartOf(string node) => Path.Combine(Restarts, $"{node}.json");

    public TenantFolders TenantsOf(string node) => new(DataOf(node));

    /// <summary>An empty folder for each copy that a node was given. Unlike the node's disk, these are always available.</summary>
    public TenantFolders PlacedOn(string node) => new(Path.Combine(Owners, node));

    /// <exception cref="CliException">There is no pool, or it cannot be read.</exception>
    public PoolSpec Load() => PoolJson.Read(Spec, PoolJson.Default.PoolSpec) switch
    {
        null => throw CliException.NotFound($"There is no storage pool in {Folder}", $"make one with ./redoubt storage-pool up {Options}"),
        { Format: not PoolSpec.CurrentFormat } newer =>
            throw new CliException($"{Spec} has format {newer.Format}", "use the release that wrote it."),
        { Folder: { } home } when home != Folder && Real(home) != Real(Folder) => throw new CliException(
            $"{Folder} was copied or moved from {home}, and has that pool's ports and certificates", "put it there, or delete it."),
        var spec => spec,
    };

    /// <summary>Changes <c>pool.json</c>, one process at a time. The pool's supervisor follows it.</summary>
    public async Task<PoolSpec> ChangeAsync(Func<PoolSpec, PoolSpec> change, CancellationToken cancellation)
    {
        _ = Load();
        await using var held = await LockAsync(Spec + ".lock", cancellation);
        var spec = change(Load());
        PoolJson.Write(Spec, spec, PoolJson.Default.PoolSpec);
        return spec;
    }

    /// <summary>Takes a lock file that others hold only briefly. It retries for about 5 s.</summary>
    public async Task<FileStream> LockAsync(string file, CancellationToken cancellation)
    {
        for (int attempt = 0; attempt < 250; attempt++)
        {
            try
            {
                return new FileStream(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException) when (File.Exists(file))
            {
                await Task.Delay(20, cancellation);
            }
        }

        throw new CliException($"Another process is using the storage pool in {Folder}", "repeat the command.");
    }

    private static PoolPaths In(string folder) => new(Real(folder));

    /// <summary>The folder's path with symbolic links resolved, because clusters identify a pool by that path.</summary>
    private static string Real(string folder)
    {
        folder = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));
        var entry = new DirectoryInfo(Path.GetDirectoryName(folder) is { } up ? Path.Combine(Real(up), Path.GetFileName(folder)) : folder);
        return entry.LinkTarget is null ? entry.FullName : Real(entry.ResolveLinkTarget(returnFinalTarget: true)!.FullName);
    }

    [GeneratedRegex(@"^[a-z0-9][a-z0-9-]{0,39}\z")]
    private static partial Regex NamePattern();
}
