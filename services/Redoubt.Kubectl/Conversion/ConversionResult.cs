namespace Redoubt.Kubectl.Conversion;

/// <param name="Resources">YAML, for standard output.</param>
/// <param name="Report">What the user must know, and what is not carried, for standard error.</param>
internal sealed record ConversionResult(string Resources, string Report);
