using Redoubt.Shared;

namespace Redoubt.EndToEnd;

/// <summary>Two clusters switch roles through their archives.</summary>
public sealed class PeerTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    [Fact, Soak]
    public async Task Peers_switch_and_return_and_a_superseded_primary_rejoins()
    {
        await using var store = await Target.StartS3Async();
        var east = new Database(Target, $"{installed.Namespace}-peers", "east");
        var west = new Database(Target, east.Namespace, "west");
        await Target.MakeNamespaceAsync(east.Namespace);
        await KubectlAsync(
            "create", "secret", "generic", "backups", $"--from-literal=AWS_ACCESS_KEY_ID={S3Server.Key}",
            $"--from-literal=AWS_SECRET_ACCESS_KEY={S3Server.Key}");
        await east.ApplyAsync(Manifest(east, west));
        await east.IsWholeAsync();
        await east.SqlAsync("create table marks as select 1 as n");
        await west.ApplyAsync($"{Manifest(west, east)}\n  bootstrap: {{restore: {{follow: true, {Store(east)}}}}}");
        await IsAsync(west, "Standby", 1, "Following");
        Assert.Contains("other passwords", (await Assert.ThrowsAnyAsync<Exception>(() => east.PluginAsync("demote", "east"))).Message);
        foreach (string kind in (string[])["app", "superuser"])
        {
            string password = await KubectlAsync("get", "secret", $"east-{kind}", "-o", "jsonpath={.data.password}");
            await KubectlAsync("patch", "secret", $"west-{kind}", "-p", $"data: {{password: {password}}}");
        }

        await IsAsync(west, "Standby", 1, "Following");
        await east.PatchAsync("""{"demote": {"term": 1}}""");
        await Target.KillOperatorAsync();
        await IsAsync(west, "Primary", 2, "Ready");
        await west.SqlAsync("insert into marks values (2)");

        // A stale manifest and a new pod start no demoted primary.
        await east.PatchAsync("""{"promote": "Now", "promoteTerm": 1}""");
        await Target.KillAsync(east.Namespace, (string)(await east.ReadAsync())["status"]!["primary"]!);
        await IsAsync(east, "Standby", 2, "Following");
        Assert.Contains("west is demoted", await west.PluginAsync("demote", "west"));
        await IsAsync(east, "Primary", 3, "Ready");
        Assert.Equal(3L, await east.SqlAsync("select sum(n) from marks"));

        await IsAsync(west, "Standby", 3, "Following");
        var writing = east.SqlAsync("do $$ begin loop insert into marks values (0); commit; perform pg_sleep(0.1); end loop; end $$");
        await west.PluginAsync("promote", "west");
        await Assert.ThrowsAnyAsync<Npgsql.NpgsqlException>(() => writing);
        await IsAsync(east, "Diverged", 4, "Degraded: peer");
        Assert.Matches(@"\d commits never arrived there, and DatabaseSnapshot east-until-", await east.PluginAsync("rejoin", "east"));
        await west.SqlAsync("insert into marks values (4)");
        await IsAsync(east, "Standby", 4, "Following");
        await west.PluginAsync("demote", "west");
        await IsAsync(east, "Primary", 5, "Ready");
        Assert.Equal(7L, await east.SqlAsync("select sum(n) from marks"));
        await east.DeleteNamespaceAsync();

        Task<string> KubectlAsync(params string[] arguments) => Target.KubectlAsync(null, ["-n", east.Namespace, .. arguments]);

        string Store(Database of) =>
            $"objectStore: {{url: \"s3://{S3Server.Bucket}/{of.Name}\", endpoint: \"{store.Endpoint}\", secretName: backups}}";

        string Manifest(Database own, Database peer) =>
            $"{OrdinaryWeekTests.Small.Replace("name: small", $"name: {own.Name}")}\n  {Store(own)}\n  peer: {{{Store(peer)}}}";
    }

    private static Task IsAsync(Database cluster, string role, int term, string phase) => cluster.UntilAsync(
        $"{cluster.Name} to be {role} in term {term}",
        async () => (await cluster.ReadAsync())["status"] is { } status && status["peer"] is { } peer && peer["problem"] is null
            && ((string?)peer["role"], (int?)peer["term"], (string?)status["phase"]) == (role, term, phase));
}
