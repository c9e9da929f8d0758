namespace Redoubt.Load.Samples;

/// <summary>A wait, a role, an application, a state or a statement. Its text and its database make its identity.</summary>
/// <param name="text">For a statement, the text without literals.</param>
/// <param name="queryId">A statement's query ID; 0 if it is not known.</param>
public sealed class Term(string text, string database = "", long queryId = 0) : IEquatable<Term>
{
    private readonly int _hash = HashCode.Combine(text, database);

    /// <summary>Stands for all terms that were too rare to keep. No name in PostgreSQL has a zero byte.</summary>
    public static Term Other { get; } = new("Other", "\0");

    public string Text => text;

    /// <summary>Empty unless the term is a statement.</summary>
    public string Database => database;

    /// <summary>A statement has none while it is parsed, so a later sample may set it.</summary>
    public long QueryId { get; set; } = queryId;

    public bool Equals(Term? other) =>
        ReferenceEquals(this, other) || (other is not null && _hash == other._hash && text == other.Text && database == other.Database);

    public override bool Equals(object? obj) => Equals(obj as Term);

    public override int GetHashCode() => _hash;
}
