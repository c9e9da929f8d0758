using System.Text.RegularExpressions;

namespace Redoubt.Protocol;

/// <summary>Validates branch names. A name is also a label of a TLS server name.</summary>
public static partial class BranchName
{
    public const string Rule = "use at most 63 lower-case letters, digits and '-', with a letter or digit at each end";

    public static bool IsValid(string name) => Pattern().IsMatch(name);

    [GeneratedRegex(@"^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\z")]
    private static partial Regex Pattern();
}
