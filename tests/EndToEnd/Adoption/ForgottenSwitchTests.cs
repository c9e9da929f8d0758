using System.Text.Json.Nodes;

namespace Redoubt.EndToEnd.Adoption;

/// <summary>Kubernetes forgets that a cluster has switched to another volume.</summary>
public sealed class ForgottenSwitchTests(InstalledFixture installed)
{
    private readonly Database _shop = new(installed.Target, $"{installed.Namespace}-forgot", "shop");

    [Fact]
    public async Task The_replaced_volume_serves_only_after_its_successor_is_given_up()
    {
        string manifest = OrdinaryWeekTests.Small.Replace("name: small", "name: shop");
        await installed.Target.MakeNamespaceAsync(_shop.Namespace);
        await _shop.ApplyAsync(manifest);
        await _shop.IsWholeAsync();
        await _shop.PluginAsync("snapshot", "shop", "empty");
        await _shop.SqlAsync("create table old as select 1 as one");
        await _shop.PluginAsync("restore", "shop", "--snapshot", "empty");
        await RestoreInPlaceTests.CopiedAsync(_shop);
        string later = (string)(await StatusAsync())!["volumeId"]!;

        await KubectlAsync("patch", "dbc", "shop", "--type", "merge", "-p", "spec: {deletionPolicy: Retain}");
        await KubectlAsync("delete", "dbc", "shop");
        await KubectlAsync("delete", "pvc", "shop-storage-v2-0");
        await _shop.ApplyAsync(manifest);
        await _shop.UntilAsync("the refusal", async () => (string?)(await StatusAsync())?["message"] is { } said
            && said.Contains(later) && said.Contains("rm /var/lib/redoubt/data/successor-1"));

        await KubectlAsync("exec", "shop-storage-0", "--", "rm", "/var/lib/redoubt/data/successor-1");
        await _shop.IsWholeAsync();
        Assert.Equal(1, await _shop.SqlAsync("select one from old"));
        await _shop.DeleteNamespaceAsync();
    }

    private async Task<JsonNode?> StatusAsync() => (await _shop.ReadAsync())["status"];

    private Task<string> KubectlAsync(params string[] arguments) =>
        installed.Target.KubectlAsync(null, ["-n", _shop.Namespace, .. arguments]);
}
