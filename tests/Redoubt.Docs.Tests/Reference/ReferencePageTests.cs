namespace Redoubt.Docs.Tests.Reference;

/// <summary>The generated part of each reference page says what the code says.</summary>
public sealed class ReferencePageTests
{
    private const string Rewrite = "REDOUBT_UPDATE_GOLDEN=1 ./redoubt test --filter ReferencePageTests";
    private const string Begin = $"<!-- Generated. To rewrite it: {Rewrite} -->\n";
    private const string End = "\n<!-- End of the generated part. -->\n";

    [Fact]
    public void Custom_resources_are_listed_as_defined() => Check("custom-resources.md", CustomResourceReference.Write);

    [Fact]
    public void Commands_are_listed_as_their_help_has_them() => Check("commands.md", CommandReference.Write);

    [Fact]
    public void Commands_of_the_plugin_are_listed_as_their_help_has_them() => Check("kubectl-plugin.md", PluginReference.Write);

    [Fact]
    public void Metrics_and_alerts_are_listed_as_registered() => Check("metrics.md", MetricReference.Write);

    [Fact]
    public void Chart_values_are_listed_with_their_defaults() => Check("helm-values.md", ChartValueReference.Write);

    private static void Check(string name, Action<MarkdownWriter> write)
    {
        var generated = new MarkdownWriter();
        write(generated);
        Assert.True(generated.Undescribed.Count == 0, $"These have no description: {string.Join(", ", generated.Undescribed)}");

        string relative = $"docs/reference/{name}";
        string page = File.ReadAllText(Repository.PathOf(relative));
        string[] parts = page.Split([Begin, End], StringSplitOptions.None);
        Assert.True(parts.Length == 3, $"{relative} needs these two lines once each:\n{Begin}{End}");
        string current = parts[0] + Begin + generated + End + parts[2];
        if (current == page)
        {
            return;
        }

        string? difference = current.Split('\n').Zip(page.Split('\n')).FirstOrDefault(pair => pair.First != pair.Second).First;
        Assert.True(
            Environment.GetEnvironmentVariable("REDOUBT_UPDATE_GOLDEN") == "1",
            $"{relative} is out of date; run {Rewrite}\nThe first line that differs should be: {difference}");
        File.WriteAllText(Repository.PathOf(relative), current);
    }
}
