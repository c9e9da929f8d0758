using System.Runtime.InteropServices;

namespace Redoubt.Local.Toolchain;

/// <summary>Where the project and its downloads are.</summary>
public static class RepositoryLayout
{
    /// <summary>The folder in which the launcher has published the services from the sources as they are.</summary>
    private const string PublishedVariable = "REDOUBT_PUBLISHED";

    private static readonly Lazy<string> FoundRoot = new(FindRoot), FoundHome = new(FindHome), FoundDownloads = new(FindDownloads);

    /// <summary>The top folder of the project: <c>REDOUBT_ROOT</c> (set by the launcher), else the folder above us that holds Cluster.sln.</summary>
    /// <exception cref="CliException">There is none, or this program is installed.</exception>
    public static string Root => FoundRoot.Value;

    /// <summary>Clusters and builds: <c>REDOUBT_HOME</c>, default <c>.redoubt</c> in the project or, installed, the XDG data folder.</summary>
    /// <exception cref="CliException">There is none.</exception>
    public static string Home => FoundHome.Value;

    /// <summary>What can be fetched again: the XDG cache folder for an installation without <c>REDOUBT_HOME</c>, else <see cref="Home"/>.</summary>
    /// <exception cref="CliException">There is none.</exception>
    public static string Downloads => FoundDownloads.Value;

    /// <summary>This program's assembly, for a process that outlives the command.</summary>
    public static string CommandLine =>
        Path.Combine(Installation.IsPresent ? Path.Combine(Installation.Programs, "Redoubt.Cli") : AppContext.BaseDirectory, "Redoubt.Cli.dll");

    /// <summary>The program of a service: what the launcher published together with this program; for a test that the launcher runs, what it published; else the
    /// project's own Release build, which starts much slower.</summary>
    /// <param name="project">Such as <c>Redoubt.Storage</c>.</param>
    /// <exception cref="CliException">It was never built.</exception>
    public static string Service(string project)
    {
        if (Installation.IsPresent)
        {
            return Path.Combine(Installation.Programs, project, project);
        }

        string?[] folders =
        [
            Path.Combine(AppContext.BaseDirectory, ".."),
            Environment.GetEnvironmentVariable(PublishedVariable) is { Length: > 0 } published ? published : null,
        ];
        return folders.OfType<string>().Select(f => Path.GetFullPath(Path.Combine(f, project, project)))
            .Append(Path.Combine(BuildOutput(Path.Combine(Root, "services", project)), project))
            .FirstOrDefault(File.Exists)
            ?? throw new CliException($"{project} is not built", "run ./redoubt at the top of the project, which builds it.");
    }

    /// <summary>Where <c>dotnet build -c Release</c> puts the project of this folder.</summary>
    public static string BuildOutput(string projectFolder) => Path.Combine(projectFolder, "bin", "Release", "net11.0");

    /// <summary>The dotnet host that runs us.</summary>
    public static string DotnetHost =>
        Installation.IsPresent ? Path.Combine(DotnetRoot, "dotnet")
        : Environment.ProcessPath is { } path && Path.GetFileNameWithoutExtension(path) == "dotnet" ? path
        : Environment.GetEnvironmentVariable("DOTNET_ROOT") is { Length: > 0 } root && File.Exists(Path.Combine(root, "dotnet")) ? Path.Combine(root, "dotnet")
        : "dotnet";

    /// <summary>The folder of the .NET runtime that runs us, for programs that need one.</summary>
    public static string DotnetRoot => Installation.Runtime ?? Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));

    /// <summary>The launcher may have made it a link to a place that PostgreSQL's user can reach.</summary>
    private static string Resolve(string folder) =>
        Directory.Exists(folder) ? Directory.ResolveLinkTarget(folder, returnFinalTarget: true)?.FullName ?? folder : folder;

    private static string? NamedHome =>
        Environment.GetEnvironmentVariable("REDOUBT_HOME") is { Length: > 0 } home ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(home)) : null;

    private static string FindHome() => Resolve(Installation.IsPresent
        ? UserFolders.PrepareHome(NamedHome ?? UserFolders.Data(Environment.GetEnvironmentVariable))
        : NamedHome ?? Path.Combine(Root, ".redoubt"));

    private static string FindDownloads() =>
        Installation.IsPresent && NamedHome is null && UserFolders.PrepareCache(UserFolders.Cache(Environment.GetEnvironmentVariable)) is { } cache
            ? Resolve(cache)
            : Home;

    private static string FindRoot()
    {
        if (Installation.IsPresent)
        {
            throw new CliException("This command needs Redoubt's sources, which an installation lacks", "run it in a clone of the repository.");
        }

        if (Environment.GetEnvironmentVariable("REDOUBT_ROOT") is { Length: > 0 } root)
        {
            return Path.GetFullPath(root);
        }

        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (File.Exists(Path.Combine(folder.FullName, "Cluster.sln")))
            {
                return folder.FullName;
            }
        }

        throw new CliException("The project's folder is not known", "run ./redoubt at its top, or set REDOUBT_ROOT.");
    }
}
