using Npgsql;
using Redoubt.Wal;
using static Redoubt.Cluster.Tests.Access.DefaultClusters;

namespace Redoubt.Cluster.Tests.Access;

/// <summary>A copy of a cluster gives no access that its source has taken away, and a masked one none to the originals.</summary>
public sealed class CopiedAccessTests : IAsyncDisposable
{
    private const string Name = "source";
    private readonly DefaultClusters _user = new();

    [Fact]
    public async Task A_manifest_that_comes_after_a_restore_keeps_what_SQL_has_revoked()
    {
        const string Roles = "{roles: [{name: leaky}, {name: locked}, {name: reports, memberOf: [pg_monitor, pg_signal_backend]}]}";
        const string State = """
            SELECT concat(rolcanlogin, pg_has_role('reports', 'pg_monitor', 'MEMBER'),
              pg_has_role('reports', 'pg_signal_backend', 'MEMBER'))
            FROM pg_roles WHERE rolname = 'locked'
            """;
        await _user.Clusters.PlaceAsync(Name);
        string uri = await _user.UpAsync(Name, "-f", Manifest(Name, Roles), "--archive", _user.Clusters.Archive);
        await SqlAsync(uri, "ALTER ROLE leaky PASSWORD 'fresh'; ALTER ROLE locked NOLOGIN; REVOKE pg_monitor FROM reports");
        await Archives.ReachedAsync(_user.Clusters.Dir(Name), Lsn.Parse((await SqlAsync(uri, "SELECT pg_current_wal_flush_lsn()::text"))!));
        await _user.OnAsync(Name, ["restore", .. _user.Clusters.As("copy")]);

        await _user.OnAsync("copy", "up", "-f", Manifest("copy", "{roles: [{name: other}]}"));
        string copy = FirstUri(await _user.OnAsync("copy", "up", "-f", Manifest("copy", Roles)));

        Assert.Equal("fft", await SqlAsync(copy, State));
        await Assert.ThrowsAsync<PostgresException>(() => AsLeakyAsync("leaked"));
        Assert.Equal("1", await AsLeakyAsync("fresh"));

        string Manifest(string name, string spec) => _user.Manifest(
            name, spec,
            spec == Roles ? $"---\n{{apiVersion: v1, kind: Secret, metadata: {{name: {name}-roles}}, stringData: {{leaky: leaked}}}}" : "");

        Task<string?> AsLeakyAsync(string password) =>
            SqlAsync(copy, "SELECT 1", server => (server.Username, server.Password) = ("leaky", password));
    }

    [Fact]
    public async Task A_masked_branch_has_no_original_in_the_statistics_of_catalogs_or_in_a_dropped_column()
    {
        const string InStatistics = "SELECT count(*) FROM pg_stats WHERE concat(most_common_vals, histogram_bounds) ~ 'real-|7265616c2d'";
        await _user.Clusters.PlaceAsync(Name);
        string parent = await _user.UpAsync(Name);
        await SqlAsync(parent, """
            CREATE ROLE analyst IN ROLE pg_read_all_data; ALTER ROLE analyst SET work_mem = '5MB';
            ALTER DATABASE postgres SET app.secret = 'real-secret';
            SELECT lo_from_bytea(0, ('real-' || i)::bytea) FROM generate_series(1, 100) i;
            CREATE TABLE docs AS SELECT 1 id, 'real-' || string_agg(md5(i::text), '') scan FROM generate_series(1, 400) i; ANALYZE
            """);
        await InTemplateAsync(parent, "ANALYZE pg_db_role_setting");
        Assert.NotEqual("0", await SqlAsync(parent, InStatistics));
        Assert.NotEqual("0", await InTemplateAsync(parent, InStatistics));
        string mask = _user.Write("mask.sql", """
            ALTER DATABASE postgres SET app.secret = 'dev'; SELECT lo_unlink(oid) FROM pg_largeobject_metadata; ALTER TABLE docs DROP scan
            """);

        await _user.OnAsync(Name, "branch", "create", "masked", "--script", mask);

        string uri = await _user.OnAsync(Name, "uri", "--branch", "masked", "--user", "postgres");
        Assert.Equal(("0", "0"), (await SqlAsync(uri, InStatistics), await InTemplateAsync(uri, InStatistics)));
        Assert.Equal("0", await SqlAsync(uri, "SELECT count(*) FROM pg_class WHERE relname = 'docs' AND reltoastrelid <> 0"));

        static Task<string?> InTemplateAsync(string uri, string sql) => SqlAsync(uri, sql, server => server.Database = "template1");
    }

    [Fact]
    public async Task A_script_fails_if_a_dropped_attribute_would_stay_readable()
    {
        await _user.Clusters.PlaceAsync(Name);
        await SqlAsync(await _user.UpAsync(Name), """
            CREATE ROLE analyst IN ROLE pg_read_all_data; CREATE TYPE ident AS (name text, scan text);
            CREATE TABLE people AS SELECT ROW('a', 'real')::ident AS who
            """);

        var run = await _user.TryAsync(Name, Masked("dropped", "ALTER TYPE ident DROP ATTRIBUTE scan"));

        Assert.Contains("dropped attribute of type public.ident; set it to NULL", run.Error, StringComparison.Ordinal);
        string uri = FirstUri(await _user.OnAsync(Name, Masked("emptied", "UPDATE people SET who.scan = NULL")));
        Assert.Equal("(a,)", await SqlAsync(uri, "SELECT who::text FROM people"));

        string[] Masked(string branch, string sql) => ["branch", "create", branch, "--start", "--script", _user.Write("mask.sql", sql)];
    }

    public ValueTask DisposeAsync() => _user.DisposeAsync();
}
