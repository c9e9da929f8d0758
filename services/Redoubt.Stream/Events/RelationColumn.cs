namespace Redoubt.Streaming.Events;

/// <summary>A column of a <see cref="RelationMessage"/>.</summary>
/// <param name="Type">The OID of its type.</param>
/// <param name="Modifier"><c>atttypmod</c>.</param>
/// <param name="IsIdentity">Whether it is in the replica identity; with <c>FULL</c> all are.</param>
internal readonly record struct RelationColumn(string Name, uint Type, int Modifier, bool IsIdentity);
