using Redoubt.Local.Toolchain;

namespace Redoubt.Shim.Tests;

/// <summary>A pgshim whose declarations differ from PostgreSQL's, as they would in another build of PostgreSQL.</summary>
internal static class AlteredShim
{
    public static async Task<string> CompileAsync(TestPostgres server, params (string Right, string Wrong)[] changes)
    {
        string source = Path.Combine(RepositoryLayout.Root, "services", "pgshim");
        string text = await File.ReadAllTextAsync(Path.Combine(source, "base", "postgres_abi.h"));
        foreach (var (right, wrong) in changes)
        {
            Assert.Contains(right, text, StringComparison.Ordinal);
            text = text.Replace(right, wrong, StringComparison.Ordinal);
        }

        // Its include guard keeps the real header out.
        string header = Path.Combine(server.Folder, "wrong.h"), shim = Path.Combine(server.Folder, "wrong.so");
        await File.WriteAllTextAsync(header, text);
        string[] files = Directory.GetFiles(source, "*.c", SearchOption.AllDirectories);
        var built = await Tool.RunAsync("cc", ["-fPIC", "-shared", "-D_GNU_SOURCE=", "-include", header, "-o", shim, .. files, "-ldl"]);
        Assert.True(built.ExitCode == 0, built.Error);
        return shim;
    }
}
