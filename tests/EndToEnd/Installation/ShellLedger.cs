namespace Redoubt.EndToEnd.Installation;

/// <summary>
/// A psql that commits ten rows a second through a Service, and connects again after an error. <see cref="Ledger"/> cannot reach an
/// <see cref="EmptyKubernetes"/>, which has a network of its own.
/// </summary>
internal sealed class ShellLedger
{
    private readonly EmptyKubernetes _kubernetes;
    private readonly string _cluster, _table, _acknowledged, _errors, _stop;
    private Task _client = Task.CompletedTask;

    private ShellLedger(EmptyKubernetes kubernetes, string cluster, string service, string folder)
    {
        (_kubernetes, _cluster, _table) = (kubernetes, cluster, $"ledger_{service}");
        string prefix = Path.Combine(folder, service);
        (_acknowledged, _errors, _stop) = ($"{prefix}.acknowledged", $"{prefix}.errors", $"{prefix}.stop");
    }

    /// <summary>What psql has complained of so far.</summary>
    public string Errors => Read(_errors);

    /// <param name="kubernetes">The client ends with it at the latest.</param>
    /// <param name="cluster">A DatabaseCluster in the namespace <c>default</c>.</param>
    /// <param name="service">The Service's suffix, such as <c>rw</c>.</param>
    /// <param name="folder">For the client's files.</param>
    public static async Task<ShellLedger> StartAsync(EmptyKubernetes kubernetes, string cluster, string service, string folder)
    {
        var ledger = new ShellLedger(kubernetes, cluster, service, folder);
        await ledger.SqlAsync(service, $"create table {ledger._table} (id uuid primary key default gen_random_uuid())");
        await File.WriteAllTextAsync(ledger._acknowledged, "");

        // psql prints an id once its commit is acknowledged. No id is given out twice, as a sequence's could be after a loss.
        ledger._client = kubernetes.RunAsync(
            $"""
            {ledger.Reach(service)}
            until [ -e '{ledger._stop}' ]; do
              psql -XqAt -v ON_ERROR_STOP=1 <<<'insert into {ledger._table} default values returning id \watch 0.1' || sleep 0.2
            done >>'{ledger._acknowledged}' 2>>'{ledger._errors}'
            """,
            minutes: 60);
        await ledger.AdvancesAsync();
        return ledger;
    }

    /// <summary>Waits until commits that start from now on are acknowledged.</summary>
    public Task AdvancesAsync()
    {
        int before = Acknowledged().Length;
        return ClusterWait.UntilAsync(
            $"further commits to {_table}", () => Task.FromResult(Acknowledged().Length >= before + 5),
            () => Task.FromResult($"{Errors}\n{_client.Exception?.Message}"), () => Acknowledged().Length);
    }

    /// <summary>Stops the client, and checks that the primary has every acknowledged commit, and that the replica gets them.</summary>
    public async Task NothingIsLostAsync()
    {
        // An error ends \watch.
        await File.WriteAllTextAsync(_stop, "");
        await SqlAsync("rw", $"revoke insert on {_table} from current_user");
        await _client;
        string[] lost = await MissingAsync("rw");
        Assert.True(lost.Length == 0, $"{lost.Length} of {Acknowledged().Length} acknowledged commits to {_table} are lost");
        await ClusterWait.UntilAsync(
            $"the replica to have all of {_table}", async () => (await MissingAsync("ro")).Length == 0, () => Task.FromResult(""));
    }

    private static string Read(string file)
    {
        using var reader = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return reader.ReadToEnd();
    }

    private string[] Acknowledged() => Read(_acknowledged).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private async Task<string[]> MissingAsync(string service) =>
        [.. Acknowledged().Except((await SqlAsync(service, $"select id from {_table}")).Split('\n'))];

    private Task<string> SqlAsync(string service, string sql) =>
        _kubernetes.RunAsync($"{Reach(service)}\npsql -XqAt -v ON_ERROR_STOP=1", sql);

    /// <summary>Shell commands that lead psql to a Service, and wait until that answers.</summary>
    private string Reach(string service) => $$"""
        secret() { kubectl get secret {{_cluster}}-app -o "jsonpath={.data.$1}" | base64 -d; }
        PGUSER=$(secret username) PGPASSWORD=$(secret password) PGDATABASE=$(secret dbname)
        PGHOST=$(kubectl get service {{_cluster}}-{{service}} -o 'jsonpath={.spec.clusterIP}')
        export PGUSER PGPASSWORD PGDATABASE PGHOST PGPORT=5432 PGCONNECT_TIMEOUT=10
        until pg_isready -q; do sleep 1; done
        """;
}
