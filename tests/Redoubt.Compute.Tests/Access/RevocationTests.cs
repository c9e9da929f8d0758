using System.Text.Json;
using Npgsql;
using Redoubt.Control.Postgres;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests.Access;

/// <summary>Only changes of the manifest and the Secrets are applied, removals too. What SQL has revoked stays revoked.</summary>
[Full]
public sealed class RevocationTests
{
    private const string Leaked = "leaked";

    [Fact]
    public async Task What_SQL_has_changed_stays_on_another_disk_until_the_manifest_or_the_secret_changes()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1));
        DeclaredObjects.Role[] roles = [new("leaver", true, null), new("gone", true, null), new("reader", true, ["pg_read_all_data"])];
        var settings = Settings(volume, new DeclaredObjects(roles, [new("shop", "reader", ["hstore"]), new("old", null, null)]));
        var agent = await volume.StartAgentAsync("compute", settings);
        await agent.AskAsync("CREATE ROLE dba SUPERUSER LOGIN", "postgres", Leaked);
        string[] statements =
        [
            "ALTER ROLE postgres PASSWORD 'fresh'", "ALTER ROLE app PASSWORD NULL", "ALTER ROLE leaver NOLOGIN", "DROP ROLE gone",
            "ALTER ROLE reader PASSWORD 'fresh'", "REVOKE pg_read_all_data FROM reader", "ALTER DATABASE shop OWNER TO dba",
            "DROP EXTENSION hstore", "DROP DATABASE old",
        ];
        foreach (string statement in statements)
        {
            await agent.AskAsync(statement, "dba", database: "shop");
        }

        agent.KillAndWipe();
        agent = await volume.StartAgentAsync("compute", settings);

        foreach (string role in (string[])["postgres", "app", "leaver", "gone", "reader"])
        {
            await Assert.ThrowsAsync<PostgresException>(() => agent.AskAsync("SELECT 1", role, Leaked));
        }

        Assert.Equal("False", await agent.AskAsync("SELECT pg_has_role('pg_read_all_data', 'member')", "reader", "fresh"));
        Assert.Equal(
            [
                "role 'postgres' does not have the password of its Secret", "role 'app' does not have the password of its Secret",
                "role 'leaver' is NOLOGIN", "role 'gone' is dropped or renamed", "role 'reader' does not have the password of its Secret",
                "role 'reader' is no member of 'pg_read_all_data'", "database 'shop' belongs to 'dba'",
                "database 'shop' lacks extension 'hstore'", "database 'old' is dropped or renamed",
            ],
            Changes(await agent.StatusAsync()));

        volume.WriteFile("app", "rotated");
        volume.WriteFile("superuser", "fresh");
        volume.WriteFile("declared", new DeclaredObjects(null, null).ToJson());
        await agent.WhenAsync("no difference", status => Changes(status).Length == 0);
        Assert.Equal("1", await agent.AskAsync("SELECT 1", "app", "rotated"));
        volume.WriteFile("declared", new DeclaredObjects(roles, null).ToJson());
        Assert.Equal("1", await FirstAnswer.OfAsync(() => agent.AskAsync("SELECT 1", "gone", Leaked)));
    }

    [Fact]
    public async Task A_membership_that_is_no_longer_listed_is_revoked_and_one_that_never_was_stays()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1));
        var settings = Settings(volume, Reader("pg_read_all_data", "pg_write_all_data"));
        var agent = await volume.StartAgentAsync("compute", settings);
        await agent.AskAsync(
            """
            CREATE ROLE deputy;
            GRANT pg_write_all_data TO deputy WITH ADMIN OPTION;
            GRANT pg_write_all_data TO reader GRANTED BY deputy;
            GRANT pg_checkpoint TO reader
            """,
            "postgres",
            Leaked);
        const string Groups =
            "SELECT string_agg(roleid::regrole::text, ' ' ORDER BY roleid) FROM pg_auth_members WHERE member = 'reader'::regrole";

        volume.WriteFile("declared", Reader("pg_read_all_data").ToJson());
        await Wait.UntilAsync(
            "the revocation", async () => await agent.AskAsync(Groups, "reader", Leaked) == "pg_checkpoint pg_read_all_data");

        agent.KillAndWipe();
        volume.WriteFile("declared", Reader().ToJson());
        agent = await volume.StartAgentAsync("compute", settings);
        Assert.Equal("pg_checkpoint", await agent.AskAsync(Groups, "reader", Leaked));

        static DeclaredObjects Reader(params string[] groups) => new([new("reader", true, groups)], null);
    }

    private static string?[] Changes(JsonElement status) =>
        status.TryGetProperty("changedBySql", out var changes) ? [.. changes.EnumerateArray().Select(change => change.GetString())] : [];

    private static Dictionary<string, string> Settings(RealVolume volume, DeclaredObjects declared)
    {
        string[] files = [.. declared.Roles!.Select(role => volume.WriteFile($"roles/{role.Name}", Leaked))];
        return new()
        {
            ["REDOUBT_HBA_FILE"] = volume.WriteFile("hba", "host all dba 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n"),
            ["REDOUBT_SUPERUSER_PASSWORD_FILE"] = volume.WriteFile("superuser", Leaked),
            ["REDOUBT_APP_USER"] = "app",
            ["REDOUBT_APP_DATABASE"] = "app",
            ["REDOUBT_APP_PASSWORD_FILE"] = volume.WriteFile("app", Leaked),
            ["REDOUBT_ROLE_PASSWORDS_DIR"] = Path.GetDirectoryName(files[0])!,
            ["REDOUBT_DECLARED_FILE"] = volume.WriteFile("declared", declared.ToJson()),
        };
    }
}
