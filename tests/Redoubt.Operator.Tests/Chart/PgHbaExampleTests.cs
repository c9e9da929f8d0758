using System.Text.Json.Nodes;

namespace Redoubt.Operator.Tests.Chart;

/// <summary>The manual's examples restrict the clients that they say, and lock nobody else out.</summary>
public sealed class PgHbaExampleTests
{
    private static readonly List<JsonObject> Manifests =
    [
        .. Directory.GetFiles(Repository.PathOf("docs", "operating"))
            .SelectMany(page => Yaml.Documents(AdmissionTests.ManifestsIn(File.ReadAllText(page)))),
    ];

    [Fact]
    public void A_load_balancer_keeps_the_addresses_of_its_clients()
    {
        var balancers = Manifests.Select(m => m["spec"]).SelectMany(spec => (spec?["services"]?.AsArray() ?? []).Append(spec))
            .Where(service => (string?)service?["type"] == "LoadBalancer").ToList();
        Assert.NotEmpty(balancers);
        Assert.All(balancers, service => Assert.Equal("Local", (string?)service!["externalTrafficPolicy"]));
    }

    [Fact]
    public void Rules_that_reject_everybody_else_admit_a_port_forward()
    {
        var closed = Manifests.Select(m => m.Strings("spec", "postgres", "pgHBA").ToList())
            .Where(rules => rules.Contains("host all all all reject")).ToList();
        Assert.NotEmpty(closed);
        Assert.All(closed, rules => Assert.Contains("hostssl all all 127.0.0.1/32 scram-sha-256", rules));
    }
}
