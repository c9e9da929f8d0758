namespace Redoubt.Migration.Verification;

internal static class DigestQuery
{
    public const string Text = "SELECT '' WHERE false";
}
