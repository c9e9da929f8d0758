using Redoubt.Kubectl.Conversion.Fields;
using Redoubt.Kubectl.Conversion.Mappings;

namespace Redoubt.Kubectl.Conversion;

/// <summary>The text on standard error: notes on each new cluster, then the fields that are not carried, grouped by reason.</summary>
internal static class ConversionReport
{
    public static string Of(IEnumerable<ClusterDraft> drafts, IEnumerable<InputObject> inputs)
    {
        List<string> sections = [];
        foreach (var draft in drafts)
        {
            sections.Add(Section($"{draft.Cluster.Title} becomes DatabaseCluster {draft.Name}", draft.Notes.Distinct().Select(Item)));
        }

        var omissions = inputs.SelectMany(input => input.Root.Omissions(Reason.Unknown), (input, omission) => (input, omission)).ToList();
        foreach (string heading in Reason.Headings)
        {
            var reasons = omissions.Where(pair => pair.omission.Reason.Heading == heading).GroupBy(pair => pair.omission.Reason).ToList();
            if (reasons.Count > 0)
            {
                sections.Add(Section(heading, reasons.SelectMany(reason => Places(reason).Prepend(Item(reason.Key.Text)))));
            }
        }

        return string.Join('\n', sections);
    }

    private static string Section(string heading, IEnumerable<string> lines) => $"{heading}:\n{string.Join('\n', lines)}\n";

    private static string Item(string text) => $"  - {text}";

    /// <summary>A line for each set of fields, with all the objects that have exactly those.</summary>
    private static IEnumerable<string> Places(IEnumerable<(InputObject Input, Omission Omission)> omissions) => omissions
        .GroupBy(pair => pair.Input, pair => pair.Omission)
        .GroupBy(Paths, ofInput => ofInput.Key.Title)
        .Select(titles => $"      {string.Join(", ", titles)}{(titles.Key.Length == 0 ? "" : ": ")}{titles.Key}");

    /// <summary>Fields of one mapping are written as <c>spec.storage.{a, b}</c>.</summary>
    private static string Paths(IEnumerable<Omission> omissions) => string.Join(", ", omissions
        .GroupBy(omission => omission.Parent, omission => omission.Name)
        .Select(names => names.Count() == 1 ? names.Key + names.First() : $"{names.Key}{{{string.Join(", ", names)}}}"));
}
