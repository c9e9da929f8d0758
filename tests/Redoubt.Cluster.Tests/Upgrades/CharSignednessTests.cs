using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Verify;
using Redoubt.Wal;

namespace Redoubt.Cluster.Tests.Upgrades;

/// <summary>The signedness of <c>char</c> that pg_upgrade records decides how trigram indexes are read.</summary>
public sealed class CharSignednessTests
{
    [Fact]
    public async Task A_control_file_that_is_made_from_stored_counters_keeps_unsigned_chars()
    {
        await using var folder = await StockServer.MakeAsync();
        string bin = await PostgresBinaries.EnsureAsync(18);
        await using var server = new StockPostgres(PgVersion.Pg18, bin, folder.Postgres.MakeFolder("18"));
        await server.InitDbAsync(checksums: false, default);
        string[] reset = [.. OsAccount.ForPostgres().Prefix(), $"{bin}/pg_resetwal", "--char-signedness=unsigned", server.DataFolder];
        Assert.Equal(0, (await Tool.RunAsync(reset[0], reset[1..])).ExitCode);

        string file = Path.Combine(server.DataFolder, "global/pg_control");
        var stored = ControlState.Decode(ControlState.FromControlFile(PgVersion.Pg18, await File.ReadAllBytesAsync(file)).Encode());
        var checkpoint = stored.MakeShutdownCheckpoint(PgVersion.Pg18, DateTimeOffset.UtcNow);
        stored.Apply(PgVersion.Pg18, new MadeRecord(checkpoint.Start, checkpoint.End, checkpoint.Record).AsRead);
        await File.WriteAllBytesAsync(file, stored.MakeControlFile(PgVersion.Pg18, checkpoint));

        Assert.Matches(@"signedness:\s+unsigned", (await Tool.RunAsync($"{bin}/pg_controldata", [server.DataFolder])).Output);
    }
}
