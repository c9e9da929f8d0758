using Npgsql;
using Redoubt.Control.Imports;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>A row that differs cannot get through a cutover by changing its key all the time.</summary>
public sealed class MovingKeyTests
{
    private const string Writable = "SET default_transaction_read_only = off; COMMIT; ";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_cutover_is_refused_until_the_row_is_right(bool hasOpenWriter)
    {
        await using var import = await StockImport.StartAsync(17);
        await import.Other.ExecuteAsync("""
            CREATE TABLE moving (id int PRIMARY KEY, doc text); ALTER TABLE moving ALTER doc SET STORAGE EXTERNAL;
            INSERT INTO moving VALUES (1, repeat('right', 2000)); GRANT ALL ON moving TO admin;
            CREATE PROCEDURE move() LANGUAGE plpgsql AS $$
              BEGIN LOOP UPDATE moving SET id = id + 1; COMMIT; PERFORM pg_sleep(0.002); END LOOP; END $$
            """);
        await import.FollowAsync();
        await import.Cluster.ExecuteAsync(Writable + "UPDATE moving SET doc = repeat('wrong', 2000)");

        // An open transaction keeps the comparison's lock out, until the pause ends its session.
        await using var open = await import.Other.OpenAsync(user: SourceServer.Admin);
        await using var begin = new NpgsqlCommand(hasOpenWriter ? "BEGIN; LOCK moving IN ROW EXCLUSIVE MODE" : "SELECT", open);
        await begin.ExecuteNonQueryAsync();
        var moving = import.Other.ExecuteAsync("CALL move()", user: SourceServer.Admin);
        await Wait.UntilAsync("the key to move", () => import.Cluster.QueryAsync<bool>("SELECT id > 10 FROM moving"));
        Assert.Contains("The target differs from the source", await import.RefusalAsync(), StringComparison.Ordinal);
        await (hasOpenWriter ? Assert.ThrowsAnyAsync<NpgsqlException>(() => moving) : Task.CompletedTask);
        Assert.Equal(hasOpenWriter, moving.IsCompleted);

        await import.Other.ExecuteAsync("UPDATE moving SET doc = repeat('right', 2000)");
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => moving);
        const string Row = "SELECT id || md5(doc) FROM moving";
        Assert.Equal(await import.Other.QueryAsync<string>(Row), await import.Cluster.QueryAsync<string>(Row));
    }
}
