namespace Redoubt.Streaming.Tests.Events;

/// <summary>A column type with values.</summary>
/// <param name="Type">As in CREATE TABLE.</param>
/// <param name="Documented">What the manual's table of types calls it.</param>
/// <param name="Values">Each as PostgreSQL reads it, and as its events must hold it. The first is not in the text form.</param>
internal sealed record TypeCase(string Type, string Documented, params (string Input, string Json)[] Values)
{
    /// <summary>The value of a row in SQL; null after the last.</summary>
    public string Literal(int row) => row < Values.Length ? $"'{Values[row].Input.Replace("'", "''", StringComparison.Ordinal)}'" : "null";
}
