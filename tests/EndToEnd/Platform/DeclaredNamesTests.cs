namespace Redoubt.EndToEnd;

/// <summary>Names that PostgreSQL accepts survive the kubelet's expansion of variables, and the first SQL runs.</summary>
public sealed class DeclaredNamesTests(InstalledFixture installed)
{
    [Fact]
    public async Task A_cluster_with_odd_names_gets_its_role_its_extension_and_its_first_SQL()
    {
        var names = new Database(installed.Target, $"{installed.Namespace}-names", "names");
        await installed.Target.MakeNamespaceAsync(names.Namespace);
        try
        {
            _ = await names.ApplyAsync("""
                apiVersion: redoubt.dev/v1alpha1
                kind: DatabaseCluster
                metadata: {name: names}
                spec:
                  deletionPolicy: Delete
                  compute: {resources: {requests: {cpu: 50m, memory: 128Mi}}}
                  storage: {copies: 1, size: 1Gi, resources: {requests: {cpu: 50m, memory: 128Mi}}}
                  database:
                    name: My-app $(POD_IP)
                    owner: my-$$app
                    extensions: [{name: hstore, version: "1.7"}]
                    postInitSQL:
                      - CREATE TABLE seen AS SELECT extversion FROM pg_extension WHERE extname = 'hstore'
                      - GRANT SELECT ON seen TO PUBLIC
                  roles: [{name: dev@example.com, createdb: true}]
                """);
            await names.IsWholeAsync();

            Assert.Equal(
                "my-$$app, My-app $(POD_IP), 1.7, dev@example.com",
                await names.SqlAsync("""
                    SELECT concat_ws(', ', current_user, current_database(), extversion, rolname)
                    FROM seen, pg_roles WHERE rolcreatedb AND NOT rolsuper
                    """));
        }
        finally
        {
            await names.DeleteNamespaceAsync();
        }
    }
}
