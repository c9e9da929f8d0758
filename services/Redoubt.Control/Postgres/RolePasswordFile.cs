using System.Buffers.Text;
using System.Text;
using System.Text.RegularExpressions;

namespace Redoubt.Control.Postgres;

/// <summary>
/// Names the file, and the Secret's key, that holds a role's password. It is the role's name if a key may be spelled so. Otherwise it is a
/// dash followed by the name in base64url.
/// </summary>
internal static partial class RolePasswordFile
{
    private const char EncodedPrefix = '-';

    public static string NameOf(string role) =>
        PlainName().IsMatch(role) ? role : EncodedPrefix + Base64Url.EncodeToString(Encoding.UTF8.GetBytes(role));

    /// <summary>The inverse of <see cref="NameOf"/>.</summary>
    public static string RoleOf(string file) =>
        file is [EncodedPrefix, .. var encoded] && Base64Url.IsValid(encoded)
            ? Encoding.UTF8.GetString(Base64Url.DecodeFromChars(encoded))
            : file;

    [GeneratedRegex(@"^[A-Za-z0-9_][-A-Za-z0-9_.]*\z")]
    private static partial Regex PlainName();
}
