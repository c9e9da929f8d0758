using System.Xml.Linq;

namespace Redoubt.Tools.Testing;

/// <summary>The result of one test, or a failure outside any test.</summary>
/// <remarks><c>Name</c> includes the arguments of a theory. <c>Detail</c> says why the test failed or was skipped.</remarks>
internal sealed record TestCaseResult(string Name, TestOutcome Outcome, double Seconds, string Detail)
{
    private const int OutputCharacters = 4000;

    /// <summary><see cref="Name"/> without the arguments of a theory.</summary>
    public string Method => Name.Split('(')[0];

    /// <summary>
    /// Reads xUnit's result format 2. An error of a fixture counts as a failed test, a test that was not run as a skipped one.
    /// </summary>
    public static IReadOnlyList<TestCaseResult> Read(XDocument results) =>
        [.. results.Descendants("test").Select(OfTest), .. results.Descendants("error").Select(OfError)];

    private static TestCaseResult OfTest(XElement test)
    {
        string name = (string?)test.Attribute("name") ?? "";
        double seconds = (double?)test.Attribute("time") ?? 0;
        return (string?)test.Attribute("result") switch
        {
            "Pass" => new(name, TestOutcome.Passed, seconds, ""),
            "Skip" or "NotRun" => new(name, TestOutcome.Skipped, seconds, test.Element("reason")?.Value ?? "it was not run"),
            _ => new(name, TestOutcome.Failed, seconds, FailureOf(test) + OutputOf(test)),
        };
    }

    private static TestCaseResult OfError(XElement error) =>
        new($"{(string?)error.Attribute("type")} {(string?)error.Attribute("name")}", TestOutcome.Failed, 0, FailureOf(error));

    private static string FailureOf(XElement element) =>
        $"{element.Element("failure")?.Element("message")?.Value}\n{element.Element("failure")?.Element("stack-trace")?.Value}";

    private static string OutputOf(XElement test) => test.Element("output")?.Value is { Length: > 0 } output
        ? $"\nThe end of its output:\n{output[^Math.Min(output.Length, OutputCharacters)..]}"
        : "";
}
