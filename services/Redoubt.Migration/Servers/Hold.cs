namespace Redoubt.Migration.Servers;

/// <summary>A temporary change of a database. It is recorded before it is made, and both statements can be repeated.</summary>
internal sealed record Hold(string Apply, string Release);
