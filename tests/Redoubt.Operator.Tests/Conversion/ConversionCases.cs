using Redoubt.Kubectl.Conversion;
using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Operator.Tests.Conversion;

/// <summary>
/// <c>Cases/X.input.yaml</c> has CloudNativePG's objects, <c>X.expected.yaml</c> the resources, and <c>X.report.txt</c> standard error.
/// REDOUBT_UPDATE_GOLDEN=1 writes the last two.
/// </summary>
public static class ConversionCases
{
    private const string Input = ".input.yaml";

    private static readonly string Folder = Repository.PathOf("tests", "Redoubt.Operator.Tests", "Conversion", "Cases");

    public static TheoryData<string> Names =>
        [.. Directory.GetFiles(Folder, $"*{Input}").Select(file => Path.GetFileName(file)[..^Input.Length]).Order(StringComparer.Ordinal)];

    internal static string PathOf(string name, string ending = Input) => Path.Combine(Folder, name + ending);

    internal static string InputOf(string name) => File.ReadAllText(PathOf(name));

    internal static ConversionResult Convert(string text, string? newName = null) =>
        Converter.Run([.. InputObject.AllOf("in.yaml", text)], newName);
}
