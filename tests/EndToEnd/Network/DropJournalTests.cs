using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd.Network;

/// <summary>Which dropped connections fail a test, in orders of events that a cluster shows only now and then.</summary>
public sealed class DropJournalTests
{
    private const string From = "10.244.1.2", To = "10.244.2.2";
    private static readonly DateTime Start = DateTime.UnixEpoch;
    private readonly DropJournal _journal = new();

    [Theory]
    [InlineData("compute", 7000, 0)]
    [InlineData("compute", 7001, 1)]
    [InlineData("branch", 7000, 1)]
    public void A_drop_is_judged_once_the_new_pod_is_known(string source, int port, int refused)
    {
        _journal.Observe([Pod("storage", To)], [Admitting("compute")], Start);
        _journal.Dropped(From, To, port, Start);
        Assert.Empty(_journal.Refused());

        _journal.Observe([Pod(source, From)], [], Start.AddHours(1));
        Assert.Equal(refused, _journal.Refused().Count);
    }

    [Fact]
    public void A_policy_that_follows_its_pod_excuses_the_drop()
    {
        _journal.Observe([Pod("storage", To), Pod("branch", From)], [Admitting("compute")], Start);
        _journal.Dropped(From, To, 7000, Start);
        Assert.Single(_journal.Refused());

        _journal.Observe([], [Admitting("branch")], Start.AddSeconds(1));
        Assert.Empty(_journal.Refused());
    }

    [Fact]
    public void A_connection_that_was_meant_for_the_last_pod_of_an_address_is_excused()
    {
        _journal.Observe([Pod("gateway", To)], [Admitting("compute")], Start);
        _journal.Observe([Pod("storage", To), Pod("branch", From)], [], Start.AddHours(1));
        _journal.Dropped(From, To, 7200, Start.AddHours(1));
        Assert.Empty(_journal.Refused());
    }

    [Fact]
    public void A_pod_that_is_long_gone_is_not_blamed_for_the_next_of_its_address()
    {
        _journal.Observe([Pod("branch", From)], [Admitting("compute")], Start);
        _journal.Observe([Pod("storage", To)], [], Start.AddHours(1));
        _journal.Dropped(From, To, 7000, Start.AddHours(1));
        Assert.Empty(_journal.Refused());
    }

    private static Endpoint Pod(string role, string address) => new(
        new V1Pod
        {
            Metadata = new() { Uid = role, CreationTimestamp = Start, Labels = new Dictionary<string, string> { ["role"] = role } },
            Status = new() { PodIP = address },
        },
        null);

    private static V1NetworkPolicy Admitting(string role) => KubernetesYaml.Deserialize<V1NetworkPolicy>($$"""
        metadata: {uid: {{role}} }
        spec:
          podSelector: {matchLabels: {role: storage} }
          policyTypes: [Ingress]
          ingress: [{from: [{podSelector: {matchLabels: {role: {{role}} } } }], ports: [{port: 7000, protocol: TCP}]}]
        """);
}
