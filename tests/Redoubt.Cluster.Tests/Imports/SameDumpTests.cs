using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>The commands move a database with every kind of object from a stock server into a real cluster.</summary>
public sealed class SameDumpTests
{
    private const string Name = "moved", Database = Everything.Database;

    /// <summary>Whatever DDL an import runs on the target must not add rows there.</summary>
    private const string Audit = """
        CREATE TABLE audit (id serial PRIMARY KEY, tag text);
        ALTER TABLE audit OWNER TO admin;
        CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN
          IF session_user = ''postgres'' OR tg_tag ~ ''^(CREATE|ALTER) PUBLICATION''
          THEN INSERT INTO public.audit (tag) VALUES (tg_tag); END IF; END';
        CREATE EVENT TRIGGER audit ON ddl_command_end EXECUTE FUNCTION audit();
        """;

    [Fact]
    public async Task A_database_with_everything_and_PostGIS_and_pgvector_dumps_the_same_on_both_sides()
    {
        await using var source = await SourceServer.StartExtendedAsync();
        await using var clusters = new CommandClusters();
        string bin = source.Postgres.BinFolder;
        await Everything.CreateAsync(source);
        await source.ExecuteAsync(Audit, Database);
        await using (await BusyWriter.StartAsync(source, Everything.Write, Database))
        {
            var start = await Tool.RunAsync(
                RepositoryLayout.DotnetHost,
                [
                    RepositoryLayout.Service("Redoubt.Cli") + ".dll", "import", "start", "--from", source.Uri(SourceServer.Admin),
                    "--postgres", "18", "--copies", "1", "--port", FreePort(), "--name", Name, "--dir", clusters.Dir(Name),
                ],
                environment: Variables(("REDOUBT_PG_BIN_18", bin)));
            Assert.True(start.ExitCode == 0, start.Error + start.Output);
            Assert.Contains("No difference", await clusters.OnAsync(Name, "import", "verify"), StringComparison.Ordinal);
        }

        await clusters.OnAsync(Name, "import", "cutover");
        var expected = await Everything.DumpUnlockedAsync(bin, source.Uri(database: Database));
        Assert.Contains(expected, line => line.Contains("USING hnsw", StringComparison.Ordinal));
        string target = new UriBuilder(await UriAsync(clusters.Dir(Name))) { Path = Database }.ToString();
        Assert.Equal(expected, await Everything.DumpAsync(bin, target));

        // A dump shows neither that the indexes have the rows, nor that the policies hold.
        await clusters.SqlAsync(Name, Everything.Write, Database);
        Assert.Equal("shown", await clusters.SqlAsync(Name, "SET ROLE reader; SELECT string_agg(body, ' ') FROM secrets", Database));
        await clusters.SqlAsync(
            Name,
            """
            CREATE EXTENSION amcheck;
            SELECT bt_index_check(c.oid, true) FROM pg_class c JOIN pg_am a ON a.oid = relam
            WHERE amname = 'btree' AND relkind = 'i' AND c.oid > 16383
            """,
            Database);
    }
}
