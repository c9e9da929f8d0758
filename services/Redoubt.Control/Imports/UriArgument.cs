using System.Text.RegularExpressions;
using Redoubt.Postgres.Libpq;

namespace Redoubt.Control.Imports;

/// <summary>The other server as a command line names it.</summary>
public static partial class UriArgument
{
    /// <summary>Ends the help of an option that takes one.</summary>
    public const string Help = "as a URI or keyword=value, or - for standard input. PG* variables and psql's files count.";

    /// <summary>A message of an argument parser up to the first URI or password that it quotes.</summary>
    public static string Redact(string message) => Credentials().Replace(message, "$1$2…$1");

    [Obsolete("Kept for callers of release 0.3.0. Redoubt uses ConninfoArgument.")]
    public static string Read(string argument) => ConninfoArgument.Read(argument);

    [Obsolete("Kept for callers of release 0.3.0. Redoubt uses ConninfoArgument.")]
    public static string Read(string argument, Func<string, string?> variable) => ConninfoArgument.Read(argument, variable);

    [Obsolete("Kept for callers of release 0.3.0. Redoubt uses ConninfoArgument.")]
    public static void ClearVariables() => ConninfoArgument.ClearVariables();

    [Obsolete("Kept for callers of release 0.3.0. Redoubt uses ConninfoArgument.")]
    public static string? PasswordIn(IEnumerable<string> lines, ServerUri uri) => ConninfoArgument.PasswordIn(lines, uri.Inner);

    [GeneratedRegex(@"('?)(postgres(?:ql)?://|password\s*=).*", RegexOptions.Singleline)]
    private static partial Regex Credentials();
}
