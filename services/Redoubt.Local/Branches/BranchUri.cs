using Npgsql;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Branches;

/// <summary>The address of a branch: the gateway's, with the branch in the startup parameter <c>options</c>.</summary>
internal static class BranchUri
{
    private const string OptionsKey = "?options=";

    public static string Of(int gatewayPort, string branch, string password, string? database) =>
        $"postgresql://postgres:{password}@127.0.0.1:{gatewayPort}/{Uri.EscapeDataString(database ?? "postgres")}"
        + OptionsKey + Uri.EscapeDataString($"-c redoubt.branch={branch}");

    /// <summary>The startup options in a URI of this program; null: it has none.</summary>
    public static string? OptionsOf(Uri uri) =>
        uri.Query.StartsWith(OptionsKey, StringComparison.Ordinal) ? Uri.UnescapeDataString(uri.Query[OptionsKey.Length..]) : null;

    /// <summary>The password in a URI of this program; null: it has none.</summary>
    public static string? PasswordOf(Uri uri) => uri.UserInfo.Split(':') is [_, var password] ? password : null;

    /// <summary>The same address as Npgsql takes it, without a pool.</summary>
    public static string ConnectionString(string text)
    {
        var uri = new Uri(text);
        return new NpgsqlConnectionStringBuilder(LocalDatabase.ConnectionString(uri.Port, Uri.UnescapeDataString(uri.AbsolutePath[1..])))
        {
            Password = PasswordOf(uri),
            Options = OptionsOf(uri),
            GssEncryptionMode = GssEncryptionMode.Disable,
            Timeout = 120,
        }.ConnectionString;
    }
}
