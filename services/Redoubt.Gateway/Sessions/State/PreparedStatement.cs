namespace Redoubt.Gateway.Sessions.State;

/// <summary>A named prepared statement.</summary>
/// <param name="FromSql">Whether <c>PREPARE</c> made it, not a Parse message.</param>
/// <param name="Text">The query, or that <c>PREPARE</c> command alone.</param>
/// <param name="ParameterTypes">OIDs, as in <c>{23,25}</c>.</param>
/// <param name="Result">Describes its rows; the gateway only compares it.</param>
/// <param name="Settings">Those under which it was prepared; null for an empty query.</param>
/// <param name="Line">As pgshim listed it, and takes it back.</param>
internal sealed record PreparedStatement(
    string Name, bool FromSql, string Text, string ParameterTypes, string Result, ParseSettings? Settings, string Line)
{
    /// <summary>What a client has learned of it, and relies on.</summary>
    public (string, bool, string, string) Shape => (Name, FromSql, ParameterTypes, Result);
}
