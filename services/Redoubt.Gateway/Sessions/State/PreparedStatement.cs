namespace Redoubt.Gateway.Sessions.State;

/// <summary>A named prepared statement.</summary>
/// <param name="Name">Its name.</param>
/// <param name="FromSql">Whether <c>PREPARE</c> made it, not a Parse message.</param>
/// <param name="Text">The query, or that <c>PREPARE</c> command alone.</param>
/// <param name="ParameterTypes">OIDs, as in <c>{23,25}</c>.</param>
/// <param name="ResultTypes">OIDs; empty if it returns no rows.</param>
/// <param name="Settings">Those under which it was prepared; null for an empty query.</param>
internal sealed record PreparedStatement(
    string Name, bool FromSql, string Text, string ParameterTypes, string ResultTypes, ParseSettings? Settings);
