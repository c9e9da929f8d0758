using System.Text.Json;
using Npgsql;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Protocol.Tls;
using static Redoubt.Cluster.Tests.Access.DefaultClusters;

namespace Redoubt.Cluster.Tests.Access;

/// <summary>A local cluster asks for passwords and keeps its files private, and its commands still need no option.</summary>
public sealed class LocalPasswordTests : IAsyncDisposable
{
    private const string Name = "source";
    private readonly DefaultClusters _user = new();

    [Quick]
    [Fact]
    public async Task A_cluster_that_trusted_asks_for_passwords_from_its_next_start_unless_trust_is_chosen()
    {
        await _user.Clusters.PlaceAsync(Name);
        _user.Variables[LocalAuth.Variable] = LocalAuth.Trust;
        string open = await _user.UpAsync(Name);
        Assert.Equal((null, "1"), (LocalDatabase.Parse(open).Password, await SqlAsync(open, "SELECT 1")));
        await Commands.StopAsync(_user.Clusters.Dir(Name));

        _user.Variables[LocalAuth.Variable] = "";
        string closed = await _user.UpAsync(Name);
        await NeedsPasswordAsync(closed);
        Assert.Equal(closed, (await _user.Clusters.StatusAsync(Name)).Endpoints!.Primary);

        await _user.OnAsync(Name, "up", "--auth", "trust");
        Assert.Equal("1", await SqlAsync(closed, "SELECT 1", server => server.Password = null));
        Assert.True(LocalAuth.AtStart(new ClusterPaths(_user.Clusters.Dir(Name)).TryLoad()!).Trusts);
    }

    [Fact]
    public async Task Storage_takes_a_drill_only_from_its_owner()
    {
        string uri = await _user.UpAsync(Name);
        string metrics = (await _user.Clusters.StatusAsync(Name)).Processes.Single(p => p.Name == "storage-0").Metrics!;
        var drill = new Uri(new Uri(metrics), "drill/partition");
        using var http = new HttpClient();
        foreach (string? token in (string?[])[null, "guessed"])
        {
            http.DefaultRequestHeaders.Authorization = token is null ? null : new("Bearer", token);
            using var answer = await http.PostAsync(drill, null, TestContext.Current.CancellationToken);
            Assert.Equal(System.Net.HttpStatusCode.Forbidden, answer.StatusCode);
            await _user.OnAsync(Name, "drill", "heal", "storage-0");
        }

        await SqlAsync(uri, "CREATE TABLE t (i int)");
    }

    [Fact]
    public async Task Every_command_that_logs_in_has_the_password_and_no_file_is_open_to_others()
    {
        string uri = await _user.UpAsync(Name, "--archive", _user.Clusters.Archive, "--replicas", "1", "--gateway");
        await NeedsPasswordAsync(uri);
        await NeedsPasswordAsync(await _user.OnAsync(Name, "uri", "--replica", "0"));
        await _user.OnAsync(Name, "psql", "--", "-wc", "CREATE TABLE t (i int PRIMARY KEY)");
        await _user.OnAsync(Name, "stream", "create", "events");
        await SqlAsync(uri, "INSERT INTO t VALUES (4111)");
        string xid = (await SqlAsync(uri, "DELETE FROM t RETURNING pg_current_xact_id()::text"))!;
        await _user.OnAsync(Name, "undo", xid, "--apply");
        await _user.OnAsync(Name, "recover", "table", "t", "--before", xid, "--as", "earlier");
        Assert.Equal("4111 4111", await SqlAsync(uri, "SELECT (TABLE t) || ' ' || (TABLE earlier)"));
        await _user.OnAsync(Name, "verify", "cluster");
        await _user.OnAsync(Name, "replica", "remove", "replica-0");
        await NeedsPasswordAsync(FirstUri(await _user.OnAsync(Name, "branch", "create", "dev")));
        await _user.OnAsync(Name, "verify", "cluster", "--branch", "dev");
        string events = new ClusterPaths(_user.Clusters.Dir(Name)).Events;
        await Wait.UntilAsync("the event", async () => (await Tool.RunAsync("grep", ["-rq", "4111", events])).ExitCode == 0);

        // Under root, PostgreSQL's group may pass through the folders above its own.
        var open = await Tool.RunAsync(
            "find", [_user.Clusters.Dir(Name), _user.Clusters.Dir("archive"), "!", "-type", "l", "-perm", "/067"]);
        Assert.Equal("", open.Output);
    }

    [Fact]
    public async Task Each_kind_of_copy_prints_a_uri_that_logs_in()
    {
        string uri = await _user.UpAsync(Name, "--archive", _user.Clusters.Archive);
        await SqlAsync(uri, "CREATE TABLE t AS SELECT 1");
        await _user.OnAsync(Name, "snapshot", "create", "one");
        await _user.OnAsync(Name, "branch", "create", "dev");
        await _user.Clusters.ArchivedAsync();

        string[][] commands = [["snapshot", "restore", "one"], ["restore"], ["restore", "--follow"], ["branch", "detach", "dev"]];
        foreach (var (index, command) in commands.Index())
        {
            string copy = $"copy-{index}";
            string[] named = [.. _user.Clusters.As(copy).Where(word => word != "--detach" || command[0] != "branch")];
            await NeedsPasswordAsync(FirstUri(await _user.OnAsync(Name, [.. command, .. named])));
            Assert.Equal("1", await _user.OnAsync(copy, "psql", "--", "-wXAtc", "TABLE t"));
            await Commands.StopAsync(_user.Clusters.Dir(copy));
        }
    }

    [Fact]
    public async Task An_upgrade_and_an_export_need_no_trust()
    {
        string uri = await _user.UpAsync(Name, "--postgres", "17");
        await SqlAsync(uri, "CREATE DATABASE shop");
        await SqlAsync(uri, "CREATE TABLE t (i int PRIMARY KEY); INSERT INTO t VALUES (1)", server => server.Database = "shop");
        await _user.OnAsync(Name, "upgrade", "--postgres", "18");
        await NeedsPasswordAsync(uri);

        string other = await _user.UpAsync("other", "--postgres", "18");
        await _user.OnAsync(Name, "export", "--to", other);
        await Wait.UntilAsync(
            "the row", async () => (await _user.TryAsync("other", "psql", "--", "-wXAtc", "TABLE t", "shop")).Output == "1\n");
        const string Volume = "SHOW redoubt.volume";
        Assert.Equal(await SqlAsync(other, Volume), await SqlAsync(other, Volume, server => server.Database = "shop"));
    }

    [Fact]
    public async Task A_promotion_keeps_the_password_that_its_source_had_last_and_gives_an_unknown_source_a_new_one()
    {
        string first = await _user.UpAsync(Name, "--archive", _user.Clusters.Archive);
        await SqlAsync(first, "CREATE TABLE t AS SELECT 1");
        await _user.Clusters.ArchivedAsync();
        string old = FirstUri(await _user.OnAsync(Name, ["restore", "--follow", .. _user.Clusters.As("near")]));

        // As with a copy of the source's Secret, which is then not rotated with it.
        foreach (var (cluster, password) in ((string, string)[])[(Name, "revoked"), ("near", "revoked"), (Name, "rotated")])
        {
            await File.WriteAllTextAsync(new SecretFolder(new ClusterPaths(_user.Clusters.Dir(cluster))).SuperuserPassword, password);
            await _user.OnAsync(cluster, "up");
            await (cluster == Name ? Wait.UntilAsync("the password", () => LogsInAsync(password)) : Task.CompletedTask);
        }

        var flushed = Wal.Lsn.Parse(await _user.OnAsync(Name, "psql", "--", "-wXAtc", "SELECT pg_current_wal_flush_lsn()"));
        await Archives.ReachedAsync(_user.Clusters.Dir(Name), flushed);
        await _user.OnAsync(Name, "down", "--destroy");

        await _user.OnAsync("near", "promote");
        Assert.Equal("1", await SqlAsync(old, "TABLE t", server => server.Password = "rotated"));
        await Assert.ThrowsAsync<PostgresException>(() => SqlAsync(old, "TABLE t", server => server.Password = "revoked"));

        var far = await _user.TryAsync("far", ["restore", "--follow", "--from", _user.Clusters.Archive, .. _user.Clusters.As("far")]);
        Assert.Contains("password is not known", far.Error, StringComparison.Ordinal);
        await _user.OnAsync("far", "promote");
        await NeedsPasswordAsync(await _user.OnAsync("far", "uri"));

        async Task<bool> LogsInAsync(string password) =>
            await Record.ExceptionAsync(() => SqlAsync(first, "SELECT 1", server => server.Password = password)) is null;
    }

    [Fact]
    public async Task Refused_settings_bring_back_the_last_rules_but_never_a_trust_that_was_removed()
    {
        await _user.Clusters.PlaceAsync(Name);
        Assert.Equal("1", await SqlAsync(await _user.UpAsync(Name, "--auth", "trust"), "SELECT 1", server => server.Password = null));
        await Commands.StopAsync(_user.Clusters.Dir(Name));

        foreach (string settings in (string[])["parameters: {work_mem: banana}", "pgHBA: [host all all all rejct]"])
        {
            string manifest = _user.Manifest(Name, $"{{postgres: {{{settings}}}}}");
            var run = await _user.TryAsync(Name, "up", "-f", manifest, "--auth", "password", "--detach");
            Assert.True(run.ExitCode == 1 && run.Error.Contains("Not applied", StringComparison.Ordinal), run.Error);
            await NeedsPasswordAsync(FirstUri(run.Output));
            await Commands.StopAsync(_user.Clusters.Dir(Name));
        }

        _ = await _user.UpAsync(Name, "-f", _user.Manifest(Name, "{}"), "--auth", "trust");
        string refused = _user.Manifest(Name, "{postgres: {parameters: {work_mem: banana}}}");
        await NeedsPasswordAsync(FirstUri((await _user.TryAsync(Name, "up", "-f", refused, "--auth", "password")).Output));
    }

    [Fact]
    public async Task With_a_certificate_and_a_password_of_the_user_commands_verify_the_server_and_only_uri_shows_the_password()
    {
        var now = DateTimeOffset.UtcNow;
        var made = CertificateAuthority.Create("own", now, CertificateAuthority.Lifetime);
        using var authority = CertificateAuthority.Load(made.Certificate, made.Key);
        var server = authority.IssueForHosts(["db.example.com"], now, CertificateAuthority.Lifetime);
        string secrets = Secret("tls", new() { ["tls.crt"] = server.Certificate, ["tls.key"] = server.Key })
            + Secret($"{Name}-superuser", new() { ["password"] = "hunter2" });
        string printed = await _user.UpAsync(Name, "-f", _user.Manifest(Name, "{tls: {secretName: tls}, gateway: {}}", secrets));
        Assert.DoesNotContain("hunter2", printed + await _user.OnAsync(Name, "status", "-o", "json"), StringComparison.Ordinal);
        string uri = await _user.OnAsync(Name, "uri");
        await NeedsPasswordAsync(uri);
        Assert.Equal("app", await _user.OnAsync(Name, "psql", "--", "-U", "app", "-wXAtc", "SELECT current_user"));
        await SqlAsync(uri, "CREATE TABLE t (i int PRIMARY KEY)");
        string xid = (await SqlAsync(uri, "INSERT INTO t VALUES (1) RETURNING pg_current_xact_id()::text"))!;

        // To a client, a server that asks for the password itself cannot be told from an impostor.
        const string Asking = "{tls: {secretName: tls}, gateway: {}, postgres: {pgHBA: [host all all all password]}}";
        await _user.OnAsync(Name, "up", "-f", _user.Manifest(Name, Asking));
        Assert.Equal(1, (await _user.TryAsync(Name, "undo", xid, "--apply")).ExitCode);
        Assert.Equal(1, (await _user.TryAsync(Name, "psql", "--", "-wc", "")).ExitCode);

        await _user.OnAsync(Name, "up", "-f", _user.Manifest(Name, "{tls: {secretName: tls}, gateway: {}}"));
        await _user.OnAsync(Name, "undo", xid, "--apply");
        Assert.Equal("0", await SqlAsync(uri, "SELECT count(*) FROM t"));

        static string Secret(string name, Dictionary<string, string> data) =>
            $"---\n{{apiVersion: v1, kind: Secret, metadata: {{name: {name}}}, stringData: {JsonSerializer.Serialize(data)}}}\n";
    }

    [Fact]
    public async Task A_command_sends_nothing_to_another_server_that_has_the_clusters_port()
    {
        await _user.Clusters.PlaceAsync(Name);
        await _user.Clusters.PlaceAsync("other");
        _ = await _user.UpAsync(Name);
        int port = new Uri(await _user.UpAsync("other", "--auth", "trust")).Port;

        string passFile = (await _user.Clusters.StatusAsync(Name)).Endpoints!.PassFile!;
        await using var session = new NpgsqlConnection(LocalDatabase.ConnectionString(port, passFile: passFile));
        var failure = await Assert.ThrowsAsync<NpgsqlException>(session.OpenAsync);
        Assert.IsType<System.Security.Authentication.AuthenticationException>(failure.InnerException);
    }

    [Fact]
    public async Task A_cluster_without_an_application_gives_its_masked_branch_a_role_that_no_diff_shows()
    {
        await _user.Clusters.PlaceAsync(Name);
        string parent = await _user.UpAsync(Name);
        await SqlAsync(parent, "CREATE TABLE users (id serial PRIMARY KEY, email text); INSERT INTO users (email) VALUES ('real')");
        await SqlAsync(parent, "CREATE DATABASE other");
        await SqlAsync(parent, "CREATE TABLE users AS SELECT 'real'", server => server.Database = "other");
        string script = _user.Write("mask.sql", "UPDATE users SET email = 'masked'; ALTER TABLE users ALTER email SET NOT NULL");
        string uri = FirstUri(await _user.OnAsync(Name, "branch", "create", "masked", "--script", script));

        Assert.Equal("masked", await SqlAsync(uri, "SELECT email FROM users"));
        foreach (string sql in (string[])["CREATE EXTENSION pageinspect", "SELECT pg_read_binary_file('PG_VERSION')", "TABLE pg_authid"])
        {
            Assert.Equal("42501", (await Assert.ThrowsAsync<PostgresException>(() => SqlAsync(uri, sql))).SqlState);
        }

        await Assert.ThrowsAsync<PostgresException>(() => SqlAsync(uri, "TABLE users", server => server.Database = "other"));
        string superuser = await _user.OnAsync(Name, "uri", "--branch", "masked", "--user", "postgres");
        Assert.Equal("on", await SqlAsync(superuser, "SHOW is_superuser"));

        Assert.DoesNotContain("redoubt_masked", await _user.OnAsync(Name, "diff", "--branch", "masked", "--with-script"));
        string changes = _user.Write("diff.sql", await _user.OnAsync(Name, "diff", "--branch", "masked", "--with-script", "-o", "sql"));
        await _user.OnAsync(Name, "psql", "--", "-v", "ON_ERROR_STOP=1", "-f", changes);
        Assert.Equal("masked", await SqlAsync(parent, "SELECT email FROM users"));
        Assert.Equal("mine", await SqlAsync(uri, "INSERT INTO users VALUES (1000 + nextval('users_id_seq'), 'mine') RETURNING email"));
    }

    [Fact]
    public async Task A_masked_branch_closes_the_databases_that_no_script_has_masked()
    {
        await _user.Clusters.PlaceAsync(Name);
        string parent = await _user.UpAsync(Name);
        await SqlAsync(parent, "CREATE ROLE shop LOGIN CREATEDB PASSWORD 'shop'");
        await SqlAsync(parent, "CREATE DATABASE other OWNER shop");
        await SqlAsync(parent, "SET ROLE shop; CREATE TABLE users AS SELECT 'real' AS email", server => server.Database = "other");
        string uri = FirstUri(await _user.OnAsync(Name, "branch", "create", "masked", "--script", _user.Write("a.sql", "SELECT 1")));

        await Assert.ThrowsAsync<PostgresException>(() => AsShopAsync(uri, "other", "TABLE users"));
        await Assert.ThrowsAsync<PostgresException>(() => AsShopAsync(uri, "postgres", "ALTER DATABASE other CONNECTION LIMIT -1"));
        await Assert.ThrowsAsync<PostgresException>(() => AsShopAsync(uri, "postgres", "CREATE DATABASE copy TEMPLATE other"));
        await AsShopAsync(uri, "postgres", "CREATE DATABASE tests");

        string mask = _user.Write("b.sql", "UPDATE users SET email = 'masked'");
        uri = FirstUri(
            await _user.OnAsync(Name, "branch", "create", "both", "--from", "masked", "--script", mask, "--script-database", "other"));
        Assert.Equal("masked", await AsShopAsync(uri, "other", "TABLE users"));
        Assert.Equal("1", await AsShopAsync(uri, "tests", "SELECT 1"));

        static Task<string?> AsShopAsync(string uri, string database, string sql) =>
            SqlAsync(uri, sql, server => (server.Username, server.Password, server.Database) = ("shop", "shop", database));
    }

    public ValueTask DisposeAsync() => _user.DisposeAsync();
}
