using System.Text.RegularExpressions;

namespace Redoubt.Kubectl.Api;

/// <summary>Kubernetes' rule for names (RFC 1123). Text that breaks it never becomes part of a URL or a selector.</summary>
internal static partial class ObjectName
{
    public static bool IsValid(string name) => name.Length <= 253 && Subdomain().IsMatch(name);

    public static string Checked(string name, string kind) => IsValid(name)
        ? name
        : throw CliException.Usage($"'{name}' is not a valid name for a {kind}", "use lower-case letters, digits and '-'.");

    [GeneratedRegex(@"^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\z")]
    private static partial Regex Subdomain();
}
