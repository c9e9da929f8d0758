using Redoubt.Control.Postgres;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests;

/// <summary>Roles, databases and extensions of the manifest are there, follow it, and what cannot be is told and costs nothing else.</summary>
[Full]
public sealed class DeclarationsTests
{
    [Fact]
    public async Task What_is_declared_is_made_kept_and_followed()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        string passwords = Path.GetDirectoryName(volume.WriteFile("roles/reporting", "first"))!;
        var agent = await volume.StartAgentAsync("compute", new Dictionary<string, string>
        {
            ["REDOUBT_SUPERUSER_PASSWORD_FILE"] = volume.WriteFile("superuser", "secret"),
            ["REDOUBT_ROLE_PASSWORDS_DIR"] = passwords,
            ["REDOUBT_HBA_FILE"] = volume.WriteFile("hba", "host all all 127.0.0.1/32 scram-sha-256\n"),
            ["REDOUBT_DECLARED_FILE"] = volume.WriteFile("declared", """
                {"roles": [{"name": "reporting", "login": true, "memberOf": ["readers", "pg_read_all_data"]}, {"name": "readers", "login": false}],
                 "databases": [{"name": "analytics", "owner": "reporting", "extensions": ["pg_trgm", "nix"]}, {"name": "postgres", "extensions": ["hstore"]}]}
                """),
        });
        Assert.Contains("nix", (await agent.StatusAsync()).GetProperty("declarationProblem").GetString(), StringComparison.Ordinal);
        Assert.Equal("reporting", await Ask("SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = 'analytics'", "first"));
        Assert.Equal("public", await Ask("SELECT extnamespace::regnamespace::text FROM pg_extension WHERE extname = 'pg_trgm'", "first"));
        Assert.Equal("2", await Ask("SELECT count(*) FROM pg_auth_members m WHERE m.member = 'reporting'::regrole", "first"));
        Assert.Equal("hstore", await agent.AskAsync("SELECT extname FROM pg_extension WHERE extname = 'hstore'", "reporting", "first", "postgres"));

        // Followed: another owner, another password; what is gone from it stays.
        volume.WriteFile("roles/reporting", "second");
        volume.WriteFile("declared", """{"roles": [{"name": "reporting", "login": true}], "databases": [{"name": "analytics", "owner": "readers", "extensions": []}]}""");
        await agent.WhenAsync("nothing to complain of", s => s.GetProperty("declarationProblem").GetString() == "");
        Assert.Equal("readers", await Ask("SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = 'analytics'", "second"));
        Assert.Equal("pg_trgm", await Ask("SELECT extname FROM pg_extension WHERE extname = 'pg_trgm'", "second"));

        Task<string> Ask(string sql, string password) => agent.AskAsync(sql, "reporting", password, "analytics");
    }

    [Fact]
    public async Task Without_passwords_it_is_there_when_the_primary_is_ready_at_every_start_and_names_stay_text()
    {
        const string Odd = "O'Neil \"x\"; $$ \\ @a $1 -- Köln€ ";
        var declared = new DeclaredObjects(
            [new(Odd, Login: false, ["nobody", "pg_monitor"]), new("member", Login: true, [Odd])],
            [new("orphan", "unknown", ["hstore"]), new(Odd, Odd, ["nix", Odd, "earthdistance", "cube"])]);
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var settings = new Dictionary<string, string>
        {
            ["REDOUBT_DECLARED_FILE"] = volume.WriteFile("declared", declared.ToJson()),
            ["REDOUBT_PARAMETERS_FILE"] = volume.WriteFile("parameters", "max_prepared_transactions = 1\n"),
        };
        var agent = await volume.StartAgentAsync("compute", settings);
        string problem = (await agent.StatusAsync()).GetProperty("declarationProblem").GetString()!;
        Assert.Equal(4, problem.Split("is not as declared").Length - 1);
        Assert.All(["\"nobody\"", "\"unknown\"", "\"nix\""], name => Assert.Contains(name, problem, StringComparison.Ordinal));
        Assert.Equal(Odd, await agent.QueryAsync("SELECT rolname FROM pg_roles WHERE oid >= 16384 AND NOT rolcanlogin AND pg_has_role('member', oid, 'member')"));
        Assert.Equal("True", await agent.QueryAsync("SELECT pg_has_role('member', 'pg_monitor', 'member')"));
        Assert.Equal(Odd, await agent.AskAsync("SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = current_database()", "member", database: Odd));
        Assert.Equal("2", await agent.AskAsync("SELECT count(*) FROM pg_extension WHERE extname IN ('cube', 'earthdistance')", "member", database: Odd));

        // Changed while it is down; and a lock that outlives the server does not keep it from starting.
        await agent.ExecuteAsync("BEGIN; CREATE ROLE locked; PREPARE TRANSACTION 'x'");
        agent.Kill();
        volume.WriteFile("declared", new DeclaredObjects([new("locked", Login: true, null), new("member", Login: false, null)], null).ToJson());
        agent = await volume.StartAgentAsync("compute", settings);
        Assert.Equal("False", await agent.QueryAsync("SELECT rolcanlogin FROM pg_roles WHERE rolname = 'member'"));
        Assert.Contains("lock timeout", (await agent.StatusAsync()).GetProperty("declarationProblem").GetString(), StringComparison.Ordinal);
    }
}
