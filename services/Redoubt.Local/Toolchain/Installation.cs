using System.Runtime.InteropServices;

namespace Redoubt.Local.Toolchain;

/// <summary>
/// The programs as packaging/pack.sh lays them out for the tarball and the .NET tool: a folder for each, pgshim/pgshim.so, the file
/// <c>build-id</c>, and in the tarball a .NET runtime in <c>dotnet</c>.
/// </summary>
internal static class Installation
{
    /// <summary>Holds VERSION-ARCHITECTURE-DIGEST, which names these programs and no others.</summary>
    public const string IdFile = "build-id";

    private static readonly string Folder = Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, ".."));
    private static readonly Lazy<ProgramCopy> Copy = new(() => ProgramCopy.Open(Folder, ReadId(), CopiesFolder));

    /// <summary>Whether this program is part of an installation, and not built in a checkout.</summary>
    public static bool IsPresent { get; } = File.Exists(Path.Combine(Folder, IdFile));

    /// <summary>The folder that a cluster's processes are started from: a copy of the installation, made at the first use.</summary>
    /// <exception cref="CliException">The programs are for another processor, or cannot be copied.</exception>
    public static string Programs => Copy.Value.Folder;

    /// <summary>The copy's own .NET runtime; null where the machine's is used.</summary>
    public static string? Runtime =>
        IsPresent && Path.Combine(Programs, "dotnet") is var runtime && Directory.Exists(runtime) ? runtime : null;

    private static string CopiesFolder => Path.Combine(RepositoryLayout.Downloads, ".programs");

    private static string ReadId()
    {
        string id = File.ReadAllText(Path.Combine(Folder, IdFile)).Trim();
        string machine = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? "aarch64" : "x86_64";
        return id.Contains($"-{machine}-", StringComparison.Ordinal) ? id
            : throw new CliException($"This installation ({id}) is not for {machine}", $"install a package that was made on {machine}.");
    }
}
