using System.Text.Json;
using k8s;
using k8s.Models;
using Npgsql;

namespace Redoubt.EndToEnd;

/// <summary>The logs of a running cluster and of the operator.</summary>
[Collection(Collections.Standard)]
public sealed class MonitoringTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    [Fact]
    public async Task Logs_of_all_pods_are_one_JSON_object_a_line_and_statements_in_them_are_whole()
    {
        var database = await installed.StandardAsync();
        const string Statement = "select 1 /\n\t0 -- two lines";
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => database.SqlAsync(Statement));
        var primary = (string)(await database.ReadAsync())["status"]!["primary"]!;
        await database.UntilAsync(
            "the statement in the log", async () => (await Target.WholeLogAsync(database.Namespace, primary)).Contains("two lines"));
        using var steady = await Target.KeepOperatorAsync();
        await Target.OperatorIsReadyAsync();

        // An operator that another test has just killed may still have looked ready.
        List<V1Pod> pods = [];
        await database.UntilAsync(
            "nine running pods",
            async () => (pods = [.. (await database.PodsAsync()).Concat((await Target.Client.ListNamespacedPodAsync(Target.OperatorNamespace)).Items).Where(p => p.Status?.Phase == "Running" && p.Metadata.DeletionTimestamp is null && p.Status.ContainerStatuses.All(c => c.State.Running is not null))]).Count >= 9);
        var statements = new List<string?>();
        foreach (var pod in pods)
        {
            var log = await Target.WholeLogAsync(pod.Namespace(), pod.Name());
            foreach (var line in log.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                try
                {
                    var entry = JsonDocument.Parse(line).RootElement;
                    statements.Add(entry.TryGetProperty("State", out var state) && state.TryGetProperty("statement", out var statement) ? statement.GetString() : null);
                    Assert.NotEmpty(entry.GetProperty("Message").GetString() ?? "");
                }
                catch (JsonException)
                {
                    Assert.Fail($"{pod.Name()} says: {line}");
                }
            }
        }
        Assert.Contains(Statement, statements);
    }
}
