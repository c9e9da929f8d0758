namespace Redoubt.Compute.Gateways.Login;

/// <summary>A word of pg_hba.conf (<c>AuthToken</c>, libpq/hba.h).</summary>
/// <param name="Text">Without its quotes.</param>
/// <param name="IsQuoted">It begins with a quote, so it is no keyword, group or file.</param>
internal readonly record struct HbaToken(string Text, bool IsQuoted)
{
    /// <summary>The token's regular expression, quoted or not; null if it is none.</summary>
    public string? Pattern => Text.StartsWith('/') ? Text[1..] : null;

    /// <summary>In the user column, the role whose members it matches; null if it is none.</summary>
    public string? Group => !IsQuoted && Text.StartsWith('+') ? Text[1..] : null;

    public bool IsSameRole => Is("samerole") || Is("samegroup");

    public bool Is(string keyword) => !IsQuoted && Text == keyword;
}
