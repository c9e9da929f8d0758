using System.Diagnostics;
using System.Text.Json;
using Redoubt.Control.Values;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;

namespace Redoubt.Tools;

/// <summary>Runs packaging/pack.sh on the build that this program is part of, and lists the files.</summary>
internal static class ReleaseFiles
{
    private const string Checksums = "SHA256SUMS";

    public static async Task PackAsync(string folder, string[] platforms, string? url, CancellationToken cancellation)
    {
        string script = Path.Combine(RepositoryLayout.Root, "packaging", "pack.sh");
        if (url is not null && !(Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"))
        {
            throw CliException.Usage($"--url {UserText.Quote(url)} is not an http or https URL", "write one.");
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

    public static void Print(string folder, bool json)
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
