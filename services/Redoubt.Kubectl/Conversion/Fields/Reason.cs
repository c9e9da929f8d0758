namespace Redoubt.Kubectl.Conversion.Fields;

/// <summary>Why a field is not carried.</summary>
/// <param name="Heading">The section of the report.</param>
/// <param name="Text">Whole sentences. Where something is lost, the last one says what to do.</param>
internal sealed record Reason(string Heading, string Text)
{
    private const string UnsupportedHeading = "Not supported";
    private const string NeedlessHeading = "Needless in Redoubt";
    private const string UnrelatedHeading = "Not converted";

    /// <summary>In the order of the report.</summary>
    public static readonly string[] Headings = [UnsupportedHeading, NeedlessHeading, UnrelatedHeading];

    /// <summary>For what no mapping has looked at.</summary>
    public static readonly Reason Unknown =
        Unsupported("convert does not know these fields. Check their spelling, and look for equivalents in the manual.");

    public static Reason Unsupported(string text) => new(UnsupportedHeading, text);

    public static Reason Needless(string text) => new(NeedlessHeading, text);

    public static Reason Unrelated(string text) => new(UnrelatedHeading, text);
}
