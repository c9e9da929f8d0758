using System.CommandLine;
using Redoubt.CommandLine;

namespace Redoubt.Tools.Commands;

/// <summary><c>./redoubt pack</c>: builds the files of a release.</summary>
internal static class PackCommand
{
    public static Command Create()
    {
        var folder = new Option<string>("--out") { Description = "Directory for the files.", DefaultValueFactory = _ => "dist" };
        var platforms = new Option<string[]>("--plugin-platform")
        {
            Description = "Platform to build the kubectl plugin for; may be repeated (default: this machine's).",
        };
        platforms.AcceptOnlyFromAmong("linux-amd64", "linux-arm64", "darwin-amd64", "darwin-arm64");
        var url = new Option<string?>("--url") { Description = "URL of the directory that will publish the files, for the krew manifest." };
        var output = SharedOptions.Output();
        var command = new Command(
            "pack",
            "Build the files of a release: tarball, .NET tool, Helm chart, kubectl plugin and checksums.\n\n"
            + "Example: ./redoubt pack --out dist")
        {
            folder, platforms, url, output,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            string target = Path.GetFullPath(parsed.GetValue(folder)!);
            await ReleaseFiles.PackAsync(target, parsed.GetValue(platforms) ?? [], parsed.GetValue(url), cancellation);
            ReleaseFiles.Print(target, parsed.GetValue(output) == "json");
        });
        return command;
    }
}
