using System.Text.RegularExpressions;

namespace Redoubt.Control.Imports;

/// <summary>Help text and redaction for the argument that names the other server of an import or export.</summary>
public static partial class UriArgument
{
    /// <summary>Ends the help of an option that takes one.</summary>
    public const string Help = "as a URI or keyword=value, or - for standard input. PG* variables and psql's files count.";

    /// <summary>A message of an argument parser up to the first URI or password that it quotes.</summary>
    public static string Redact(string message) => Credentials().Replace(message, "$1$2…$1");

    [GeneratedRegex(@"('?)(postgres(?:ql)?://|password\s*=).*", RegexOptions.Singleline)]
    private static partial Regex Credentials();
}
