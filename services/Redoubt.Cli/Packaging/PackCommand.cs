using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using Redoubt.Cli.Commands;
using Redoubt.Cli.Local;
using Redoubt.Cli.Toolchain;
using Redoubt.Control.Values;

namespace Redoubt.Cli.Packaging;

/// <summary><c>./redoubt pack</c>: runs packaging/pack.sh on the build that this program is part of, and lists the files.</summary>
internal static class PackCommand
{
    private const string Checksums = "SHA256SUMS";

    public static Command Create()
    {
        var folder = new Option<string>("--out") { Description = "Directory for the files.", DefaultValueFactory = _ => "dist" };
        var platforms = new Option<string[]>("--plugin-platform")
        {
            Description = "Platform to build the kubectl plugin for; may be repeated (default: this machine's).",
        };
        platforms.AcceptOnlyFromAmong("linux-amd64", "linux-arm64", "darwin-amd64", "darwin-arm64");
        var url = new Option<string?>("--url") { Description = "URL of the directory that will publish the files, for the krew manifest." };
        var output = ClusterOptions.Output();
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
            await PackAsync(target, parsed.GetValue(platforms) ?? [], parsed.GetValue(url), cancellation);
            Print(target, parsed.GetValue(output) == "json");
        });
        return command;
    }

    private static async Task PackAsync(string folder, string[] platforms, string? url, CancellationToken cancellation)
    {
        string script = Path.Combine(RepositoryLayout.Root, "packaging", "pack.sh");
        if (url is not null && !(Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"))
        {
            throw new CliException($"--url {UserText.Quote(url)} is not an http or https URL; write one.", CliException.WrongUsage);
        }

        string programs = Path.GetFullPath(Path.Combine(RepositoryLayout.Service("Redoubt.Storage"), "..", ".."));
        var start = new ProcessStartInfo(script, [programs, folder, url is null ? "" : url.TrimEnd('/') + '/', .. platforms.Distinct()]);
        start.Environment["DOTNET_ROOT"] = RepositoryLayout.DotnetRoot;
        using var process = Process.Start(start)!;
        if (await Tool.EndAsync(process, cancellation) != 0)
        {
            throw new CliException("Packing failed; the reason is above.");
        }
    }

    private static void Print(string folder, bool json)
    {
        string checksums = Path.Combine(folder, Checksums);
        var files = File.ReadLines(checksums).Select(line => line.Split("  ", 2))
            .Select(fields => (Path: Path.Combine(folder, fields[1]), Sha256: fields[0]))
            .Select(file => new { file.Path, Bytes = new FileInfo(file.Path).Length, file.Sha256 })
            .ToList();
        Console.WriteLine(json
            ? JsonSerializer.Serialize(new { Version = ProductVersion.Current, Files = files, Checksums = checksums }, ClusterSpec.Json)
            : string.Join('\n', files.Select(file => file.Path).Append(checksums)));
    }
}
