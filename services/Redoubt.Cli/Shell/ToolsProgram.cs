using System.CommandLine;
using System.Runtime.InteropServices;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;

namespace Redoubt.Cli.Shell;

/// <summary>
/// Forwards a command line to services/Redoubt.Tools. This program knows only the names of the tools' commands. Redoubt.Tools has the whole
/// command tree, so it also prints their help, their usage errors and the completion scripts.
/// </summary>
internal static class ToolsProgram
{
    private const string Project = "Redoubt.Tools";

    /// <summary>Makes the command <c>bench</c>, <c>test</c>, <c>pack</c>, <c>simulate</c> or <c>verify redo</c>.</summary>
    public delegate Command CreateCommand(string name);

    public static bool Handles(string[] arguments)
    {
        // "help bench" and "--help bench" are about bench too.
        string[] words = [.. arguments.Where(word => word is [>= 'a' and <= 'z', ..] and not "help")];
        return words is ["bench" or "test" or "pack" or "simulate" or "completion" or "verify", ..] and not ["verify", "cluster", ..];
    }

    /// <summary>The tools replace this process, so they have its streams, its signals and its exit status.</summary>
    /// <returns>The exit status. The method returns only if the tools cannot be started.</returns>
    public static int Run(string[] arguments)
    {
        try
        {
            // Not RepositoryLayout.DotnetHost, which copies an installation first.
            string host = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", "dotnet"));
            throw ProcessImage.Replace(host, [FindAssembly(), .. arguments]);
        }
        catch (Exception e) when (e is CliException or IOException)
        {
            Console.Error.WriteLine(e.Message);
            return CliException.Failed;
        }
    }

    /// <summary>The tools are published into this program's folder. A plain build leaves them in their own.</summary>
    private static string FindAssembly()
    {
        string published = Path.Combine(AppContext.BaseDirectory, $"{Project}.dll");
        return File.Exists(published) ? published : $"{RepositoryLayout.Service(Project)}.dll";
    }
}
