using System.Text.Json.Nodes;
using Redoubt.Control.Values;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>Help, completion, and what <c>kubectl redoubt</c> says about wrong input and a server that it cannot use.</summary>
[Full]
public sealed class PluginUsageTests
{
    private const string Verbs =
        "status list sleep wake upgrade psql logs load console branch history diff undo recover snapshot restore stream import export "
        + "restart-gateways switchover promote demote rejoin approve bench convert report";

    [Fact]
    public async Task Help_names_the_program_and_has_an_example()
    {
        using var plugin = await PluginRunner.OfAsync(null);
        string overview = await plugin.RunAsync(0);
        Assert.Equal(overview, await plugin.RunAsync(0, "help"));
        Assert.All(Verbs.Split(' '), verb => Assert.Contains($"\n  {verb} ", overview));
        Assert.Equal(ProductVersion.Current, (await plugin.RunAsync(0, "version")).Trim());

        // HelpTests of Redoubt.Docs.Tests checks every page, without a process for each.
        foreach (string command in (string[])["status", "branch create"])
        {
            string help = await plugin.RunAsync(0, [.. command.Split(' '), "--help"]);
            Assert.Contains($"\nUsage: kubectl redoubt {command} ", help);
            Assert.Contains($"\nExample: kubectl redoubt {command} ", help);
        }
    }

    [Theory]
    [InlineData("dethrone demo", 2, "There is no command dethrone")]
    [InlineData("status --nonsense", 2, "There is no option --nonsense")]
    [InlineData("promote demo --as other", 2, "There is no option --as for promote")]
    [InlineData("promote demo --force=false", 2, "--force takes no value")]
    [InlineData("status -n", 2, "-n")]
    [InlineData("status a b", 2, "'b'")]
    [InlineData("status demo --storage", 2, "There is no option --storage for status")]
    [InlineData("psql demo other", 2, "Too many arguments")]
    [InlineData("psql demo -c", 2, "There is no option -c for psql")]
    [InlineData("status postgresql://u:secret@127.0.0.1/db", 2, "'postgresql://…' is not a cluster's name")]
    [InlineData("status --timeout 0", 2, "more than zero")]
    [InlineData("status --timeout soon", 2, "--timeout: ")]
    [InlineData("snapshot demo a\",\"namespace\":\"other", 2, "is not a valid name")]
    [InlineData("restore demo trial --snapshot a", 2, "'trial'")]
    [InlineData("snapshot delete a -- --cluster other", 2, "--cluster is misplaced")]
    [InlineData("branch reset a --to-lsn 0/1", 2, "There is no option --to-lsn")]
    [InlineData("branch backup a --to-lsn 0/1", 2, "There is no option --to-lsn")]
    [InlineData("import cancel demo -- other", 2, "'other'")]
    [InlineData("restore demo", 2, "Write --snapshot SNAPSHOT")]
    [InlineData("restore demo --snapshot a\"b", 2, "is not a valid name")]
    [InlineData("restore demo --snapshot a --snapshot b", 2, "--snapshot")]
    [InlineData("restore demo --snapshot a --to-lsn 0/1", 2, "choose one")]
    [InlineData("restore demo --snapshot a --as b --in-place", 2, "choose one")]
    [InlineData("restore demo --snapshot a --as ../b", 2, "is not a valid name")]
    [InlineData("restore --name demo --to-lsn 0/1", 2, "or --in-place")]
    [InlineData("restore demo --to-lsn 12", 2, "is not an LSN")]
    [InlineData("restore demo --to-time 01.12.2026", 2, "--to-time: ")]
    [InlineData("restore demo --to-time 2999-01-01", 1, "is in the future")]
    [InlineData("branch", 2, "Write one of create, list")]
    [InlineData("branch create", 2, "NAME is missing")]
    [InlineData("branch create PR_1", 2, "is not a valid branch name")]
    [InlineData("branch create a --expires soon", 2, "--expires 'soon'")]
    [InlineData("branch create a --max-size 10", 2, "is not a size")]
    [InlineData("branch create a --at 2999-01-01", 1, "is in the future")]
    [InlineData("branch create a --script missing.sql", 2, "does not exist")]
    [InlineData("branch reset a --at 0/1", 2, "There is no option --at for branch reset")]
    [InlineData("branch create a --off", 2, "There is no option --off for branch create")]
    [InlineData("restore --branch a --in-place", 2, "restored into a new cluster")]
    [InlineData("restore --branch a --as b --snapshot c", 2, "no --snapshot")]
    [InlineData("branch detach a", 2, "'--as' is required")]
    [InlineData("stream create a", 2, "kubectl apply creates")]
    [InlineData("stream snapshot a --tables a.b.c", 2, "more than two parts")]
    [InlineData("stream status a --tables a", 2, "no option --tables")]
    [InlineData("stream status", 2, "NAME is missing")]
    [InlineData("upgrade demo", 2, "Name the new version with --postgres")]
    [InlineData("upgrade demo --postgres 18.1", 2, "'18.1' for option '--postgres'")]
    [InlineData("upgrade demo --rollback --postgres 17", 2, "--rollback without --postgres")]
    [InlineData("upgrade demo --rollback --image a", 2, "leave out --image")]
    [InlineData("upgrade demo --postgres 18 --rehearse A_1", 2, "is not a valid branch name")]
    [InlineData("undo demo", 2, "is not a transaction ID")]
    [InlineData("recover orders --before 9", 2, "There is no command recover orders")]
    [InlineData("diff demo --from 0/1 --cluster other", 2, "different clusters")]
    [InlineData("history --memory 512", 2, "is not a quantity")]
    [InlineData("load --by database", 2, "write wait, query, user or application")]
    [InlineData("console --port 65536", 2, "--port takes 0 to 65535")]
    [InlineData("psql --at a --replica", 2, "leave out --replica")]
    [InlineData("psql --branch a --replica", 2, "not both")]
    [InlineData("status", 1, "set KUBECONFIG")]
    [InlineData("status --kubeconfig missing", 1, "--kubeconfig")]
    public async Task Wrong_input_gets_one_sentence(string typed, int exitCode, string said)
    {
        using var plugin = await PluginRunner.OfAsync(null);
        Assert.Contains(said, await plugin.ErrorAsync(exitCode, typed.Split(' ')));
    }

    [Fact]
    [Full]
    public async Task A_server_that_refuses_or_is_gone_gets_one_sentence()
    {
        using var plugin = await PluginRunner.OfAsync(null);
        await using (var harness = await OperatorHarness.StartAsync(withOperator: false, withDefinition: false))
        {
            await File.WriteAllTextAsync(plugin.Kubeconfig, harness.Server.Kubeconfig());
            Assert.Contains("install Redoubt's chart", await plugin.ErrorAsync(1, "status"));
        }

        await using (var harness = await OperatorHarness.StartAsync(withOperator: false))
        {
            await File.WriteAllTextAsync(plugin.Kubeconfig, harness.Server.Kubeconfig(token: "expired"));
            Assert.Contains("log in again", await plugin.ErrorAsync(1, "status", "demo"));
        }

        Assert.Contains("cannot be reached", await plugin.ErrorAsync(1, "status", "demo"));
        plugin.Kubectl = Path.Combine(plugin.Folder, "no-kubectl");
        Assert.Contains("is not installed", await plugin.ErrorAsync(1, "status"));
    }

    [Fact]
    [Full]
    public async Task The_cluster_is_chosen_as_kubectl_would_and_unused_options_are_named()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        using var plugin = await PluginRunner.OfAsync(harness);
        Assert.Contains("write -n", await plugin.ErrorAsync(1, "psql"));
        harness.Apply("{}");
        harness.Apply("{}", "second");
        harness.Apply("{}", "elsewhere", "kube-public");
        var error = JsonNode.Parse((await plugin.RunApartAsync(1, "branch", "delete", "none", "-o", "json")).Output)!["error"]!;
        Assert.Equal(("NotFound", "kubectl redoubt branch list shows all."), ((string?)error["code"], (string?)error["advice"]));
        Assert.Equal("Which cluster? demo second", await plugin.ErrorAsync(2, "logs"));
        Assert.Contains("There is no DatabaseCluster demo/status", await plugin.ErrorAsync(1, "status", "demo/status"));
        string[] options = ["--kubeconfig", plugin.Kubeconfig, "--context=test", "--cache-dir", Path.Combine(plugin.Folder, "cache")];
        string list = await plugin.RunAsync(0, ["status", "-n", "default", "-n", "kube-public", .. options]);
        Assert.Matches(@"^NAME .*\nelsewhere\b.*\n$", list);
        Assert.Contains(
            $"kubectl redoubt branch list -n kube-public --context test --kubeconfig {plugin.Kubeconfig} shows",
            await plugin.ErrorAsync(1, ["branch", "reset", "none", "-n", "kube-public", .. options]));
        Assert.StartsWith("--namespace is empty", await plugin.ErrorAsync(2, "branch", "delete", "a", "-n", ""));
        Assert.StartsWith("--force has no effect on status", await plugin.ErrorAsync(0, "status", "demo", "--force"));
    }

    /// <summary>Completion gives up silently after ten seconds.</summary>
    [Theory]
    [Full]
    [Exclusive]
    [InlineData("", Verbs)]
    [InlineData("psql |", "demo")]
    [InlineData("psql -n default |", "demo")]
    [InlineData("psql -n kube-public |", "")]
    [InlineData("psql -n |", "default kube-node-lease kube-public kube-system redoubt-system")]
    [InlineData("psql --context |", "test")]
    [InlineData("psql --context unknown |", "")]
    [InlineData("psql demo |", "")]
    [InlineData("restore demo --snapshot |", "yesterday")]
    [InlineData("restore --snapshot yesterday |", "demo")]
    [InlineData("psql demo --|",
        "--branch --superuser --replica --at --name --cluster --namespace --context --kubeconfig --cache-dir --timeout")]
    public async Task Commands_names_and_options_are_completed(string typed, string offered)
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        using var plugin = await PluginRunner.OfAsync(harness);
        harness.Apply("{}");
        harness.Create(
            "{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseSnapshot, "
            + "metadata: {name: yesterday, namespace: default}, spec: {cluster: demo}}");
        string answer = await plugin.RunAsync(0, ["__complete", .. typed.TrimEnd('|').Split(' ')]);
        Assert.Equal($"{offered} :4".Trim(), answer.Trim().Replace('\n', ' '));
    }
}
