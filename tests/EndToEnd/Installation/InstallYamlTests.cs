namespace Redoubt.EndToEnd.Installation;

/// <summary>An installation without Helm, by the commands of docs/operating/install.md.</summary>
[Collection(Collections.Alone)]
public sealed class InstallYamlTests(InstalledFixture installed)
{
    [Fact]
    public async Task Kubectl_alone_gives_a_database_which_outlives_the_removal_of_the_operator()
    {
        _ = installed.Target.Local; // skips where no cluster can be started
        await using var kubernetes = await EmptyKubernetes.StartAsync();
        string output = await kubernetes.RunAsync($"""
            packaging/install-yaml.sh >"$KUBE_DIR/install.yaml"
            ln -s "$PWD/examples" "$KUBE_DIR/"
            cd "$KUBE_DIR"
            {Manual("Install without Helm")}
            {Visit("demo")}
            {Manual("Uninstall without Helm")}
            kubectl get deployments,jobs,roles --namespace redoubt-system
            {Visit("demo")}
            {Manual("Install without Helm")}
            {Visit("demo")}
            kubectl delete -f examples/minimal.yaml
            """);
        Assert.Contains("No resources found in redoubt-system", output, StringComparison.Ordinal);
        Assert.Contains("visit 3 on 17", output, StringComparison.Ordinal);
        Assert.DoesNotContain("Warning", output, StringComparison.Ordinal);
    }

    /// <summary>Shell commands that wait for a cluster, commit a row, and print <c>visit ROWS on MAJOR</c>.</summary>
    internal static string Visit(string cluster) => $$"""
        kubectl wait --for=condition=Ready dbc/{{cluster}} --timeout=6m
        uri=$(kubectl get secret {{cluster}}-app -o jsonpath='{.data.uri}' | base64 -d)
        export PGHOSTADDR=$(kubectl get service {{cluster}}-rw -o jsonpath='{.spec.clusterIP}')
        until pg_isready -q -d "$uri"; do sleep 0.2; done
        psql "$uri" -c 'create table if not exists visits (); insert into visits default values' \
          -c "select 'visit ' || count(*) || ' on ' || current_setting('server_version_num')::int / 10000 from visits"
        """;

    private static string Manual(string heading) =>
        string.Join('\n', MarkdownCode.ShellLines(Path.Combine(Repository.Root, "docs", "operating", "install.md"), heading));
}
