using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Conversion;

/// <summary>The API server takes what <c>kubectl redoubt convert</c> prints.</summary>
public sealed class ConvertedAdmissionTests
{
    [Theory]
    [MemberData(nameof(ConversionCases.Names), MemberType = typeof(ConversionCases))]
    public async Task The_output_passes_a_dry_run(string name)
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, nodes: 0);
        var resources = Yaml.Documents(ConversionCases.Convert(ConversionCases.InputOf(name)).Resources).ToList();
        Assert.NotEmpty(resources);
        foreach (var resource in resources)
        {
            var type = harness.Registry.FindKind(resource.Text("apiVersion")!, resource.Text("kind")!)!;
            harness.Registry.Create(type, "default", resource, new WriteOptions("test") { DryRun = true });
        }
    }
}
