using Redoubt.Postgres.Wire;
using static Redoubt.Gateway.Tests.Sessions.Requests;

namespace Redoubt.Gateway.Tests.Sessions;

/// <summary>A copy of the data directory would lack the pages that are not cached.</summary>
public abstract class FileBackupTests(ShimDatabases databases, int major) : SessionTestBase(databases, major)
{
    [Fact]
    public async Task No_way_to_call_pg_backup_start_begins_a_backup()
    {
        const string Start = "pg_backup_start('b', true)";
        await Database.ExecuteAsync("create function backup_alias(text, bool) returns pg_lsn language internal as 'pg_backup_start'");
        int oid = int.Parse((await Database.ScalarAsync("select 'pg_backup_start'::regproc::oid::text"))!, null);
        byte[][][] calls =
        [
            [Query($"select {Start}")], [Parse($"select * from {Start}"), Bind(), Execute, Sync],
            [Query($"do $$ begin perform {Start}; end $$")], [Query("select backup_alias('b', true)")],
            [Query("set jit_above_cost = 0; set jit_inline_above_cost = 0; select backup_alias('b', true)")],
            [new MessageBuilder('F').Int32(oid).Int16(0).Int16(2).Int32(1).Byte('b').Int32(1).Byte('t').Int16(0).ToArray()],
        ];
        foreach (var client in new[] { await LogInDirectlyAsync(), await LogInAsync("postgres") })
        {
            foreach (byte[][] call in calls)
            {
                var error = Assert.Single(await client.AskAsync(call), answer => answer.Type == 'E');
                Assert.Equal("0A000", ErrorResponse.Field(error.Body, 'C'));
                Assert.EndsWith("use pg_basebackup", ErrorResponse.Field(error.Body, 'M'), StringComparison.Ordinal);
            }

            Assert.Equal("55000", await client.OutcomeAsync(Query("select pg_backup_stop(false)")));
        }
    }

    [Full]
    public sealed class On17(ShimDatabases databases) : FileBackupTests(databases, 17);

    public sealed class On18(ShimDatabases databases) : FileBackupTests(databases, 18);

    [Full]
    public sealed class On19(ShimDatabases databases) : FileBackupTests(databases, 19);
}
