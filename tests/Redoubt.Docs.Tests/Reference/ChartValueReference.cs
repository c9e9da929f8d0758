using YamlDotNet.Core.Events;
using YamlDotNet.RepresentationModel;
using static Redoubt.Docs.Tests.Reference.MarkdownWriter;

namespace Redoubt.Docs.Tests.Reference;

/// <summary>The values of the chart. The comment above a key of <c>values.yaml</c> describes it; a map without one is a group.</summary>
internal static class ChartValueReference
{
    private const string Values = "charts/redoubt/values.yaml";

    public static void Write(MarkdownWriter page)
    {
        string[] lines = File.ReadAllLines(Repository.PathOf(Values));
        page.Table(["value", "default", "description"], Rows((YamlMappingNode)Repository.ReadYaml(Values), ""));

        IEnumerable<string[]> Rows(YamlMappingNode group, string prefix) => group.Children.SelectMany(entry =>
        {
            string name = prefix + entry.Key;
            var above = lines.Take((int)entry.Key.Start.Line - 1).Reverse().Select(line => line.Trim());
            string comment = string.Join(' ', above.TakeWhile(line => line.StartsWith('#')).Reverse().Select(line => line[1..].Trim()));
            return comment.Length == 0 && entry.Value is YamlMappingNode { Style: MappingStyle.Block } inner
                ? Rows(inner, name + ".")
                : [[Code(name), Code(Flow(entry.Value)), page.Describe(name, comment)]];
        });
    }

    private static string Flow(YamlNode node) => node switch
    {
        YamlMappingNode map => $"{{{string.Join(", ", map.Children.Select(entry => $"{entry.Key}: {Flow(entry.Value)}"))}}}",
        YamlSequenceNode list => $"[{string.Join(", ", list.Select(Flow))}]",
        YamlScalarNode { Style: YamlDotNet.Core.ScalarStyle.Plain } scalar => scalar.ToString(),
        _ => $"\"{node}\"",
    };
}
