namespace Redoubt.Local.Toolchain.Postgres;

/// <summary>conda-forge's PostgreSQL: the server, the contrib modules, the client programs, lz4 and zstd.</summary>
internal static class CondaBuild
{
    private const int LinesOfReason = 4;
    private const int LongestReason = 500;

    /// <summary>Creates an environment with the newest minor release of a major version.</summary>
    /// <exception cref="CliException">micromamba failed; the message has its reason.</exception>
    public static async Task InstallAsync(string micromamba, int major, string prefix, CancellationToken cancellation)
    {
        if (await TryCreateAsync(micromamba, prefix, [$"postgresql={major}", "lz4-c", "zstd"], cancellation) is { } failure)
        {
            throw new CliException(
                $"micromamba could not install PostgreSQL {major} from conda-forge ({failure})",
                $"fix that, install PostgreSQL {major}, or set REDOUBT_PG_BIN.");
        }
    }

    /// <summary>Creates an environment from conda-forge alone.</summary>
    /// <returns>Why that has failed; null if it has not.</returns>
    public static async Task<string?> TryCreateAsync(string micromamba, string prefix, string[] packages, CancellationToken cancellation)
    {
        string[] arguments =
            ["create", "--yes", "--quiet", "--prefix", prefix, "--override-channels", "--channel", "conda-forge", .. packages];
        var result = await PostgresSource.TryRunAsync(micromamba, arguments, cancellation);
        return result.ExitCode == 0 ? null : Reason(result);
    }

    private static string Reason(ToolResult result)
    {
        string[] lines = (string.IsNullOrWhiteSpace(result.Error) ? result.Output : result.Error)
            .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        string reason = lines.Length == 0 ? $"exit status {result.ExitCode}" : string.Join(" ", lines.TakeLast(LinesOfReason));
        return reason.Length > LongestReason ? "…" + reason[^LongestReason..] : reason;
    }
}
