using Redoubt.Local.Toolchain;

namespace Redoubt.Cluster.Tests;

/// <summary>PostgreSQL 17's pg_basebackup and pg_verifybackup.</summary>
internal sealed class BaseBackup(string bin)
{
    /// <summary>Skips the test where the server came without them.</summary>
    public static async Task<BaseBackup> RequireAsync()
    {
        string? bin = Array.Find(
            [Environment.GetEnvironmentVariable("REDOUBT_PG_CLIENT_BIN"), await PostgresBinaries.EnsureAsync(17)],
            folder => File.Exists($"{folder}/pg_basebackup") && File.Exists($"{folder}/pg_verifybackup"));
        Assert.SkipWhen(bin is null, "PostgreSQL 17's pg_basebackup and pg_verifybackup are not installed");
        return new BaseBackup(bin);
    }

    /// <summary>Takes a backup with its WAL streamed beside it, and verifies it.</summary>
    public async Task TakeAsync(int port, string folder)
    {
        string[] server = ["-h", "127.0.0.1", "-p", $"{port}", "-U", "postgres"];
        var taken = await Tool.RunAsync(
            $"{bin}/pg_basebackup", [.. server, "-D", folder, "-X", "stream", "-c", "fast", "--manifest-checksums=SHA256"]);
        Assert.True(taken.ExitCode == 0, taken.Error);
        var verified = await Tool.RunAsync($"{bin}/pg_verifybackup", [folder]);
        Assert.True(verified.ExitCode == 0, verified.Error + verified.Output);
    }
}
