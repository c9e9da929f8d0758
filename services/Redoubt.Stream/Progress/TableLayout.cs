using System.Text.Json.Serialization;

namespace Redoubt.Streaming.Progress;

/// <summary>
/// The catalog facts of a table that affect its events. DDL can change every row without a change in the WAL; a comparison with a later
/// layout shows whether it may have (docs/decisions/0164).
/// </summary>
internal sealed record TableLayout
{
    /// <summary><c>relfilenode</c>, which changes with a rewrite, a <c>TRUNCATE</c> or a <c>VACUUM FULL</c>.</summary>
    public required uint File { get; init; }

    /// <summary><c>relnatts</c>: the number of columns, dropped ones included.</summary>
    public required int Attributes { get; init; }

    /// <summary>The number of dropped columns.</summary>
    public required int Dropped { get; init; }

    /// <summary>OID of the primary key's constraint; 0: none.</summary>
    public required uint PrimaryKey { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsIdentityIndex { get; init; }

    public required bool IsIdentityFull { get; init; }

    /// <summary>
    /// <c>/parent.xmin</c> of each row of <c>pg_inherits</c> from the partition upwards, and a last slash. Null up to release 0.3.0.
    /// </summary>
    public string? Attachments { get; init; }

    public required IReadOnlyList<LayoutColumn> Columns { get; init; }

    /// <summary>
    /// A key for each version of an enum's label, with that label, and for each version of a composite type or a nested enum.
    /// </summary>
    public required IReadOnlyDictionary<string, string?> Types { get; init; }

    public bool IsSame(TableLayout other) =>
        this with { Columns = other.Columns, Types = other.Types } == other && Columns.SequenceEqual(other.Columns) && HasTypesOf(other);

    public bool HasTypesOf(TableLayout other) => Types.Count == other.Types.Count && Types.Keys.All(other.Types.ContainsKey);

    /// <summary>Whether the table is a partition of <paramref name="root"/> in <paramref name="now"/>, but was not all the time.</summary>
    public bool WasDetached(TableLayout now, uint root) => Attachments is not null && now.PathTo(root) is { } path && path != PathTo(root);

    /// <summary>Whether one primary key has guarded the key until <paramref name="now"/>. An index alone can lapse.</summary>
    public bool KeepsPrimaryKey(TableLayout now) => PrimaryKey == now.PrimaryKey && !IsIdentityIndex && !now.IsIdentityIndex;

    /// <summary>Why the events so far may not add up to the rows of <paramref name="now"/>; null: they do.</summary>
    /// <remarks>A column that is added without a value changes no row: a member that an event lacks is null.</remarks>
    public string? ChangeTo(TableLayout now)
    {
        var added = now.Columns.Skip(Columns.Count).ToList();
        bool hasOtherColumns =
            now.Columns.Count < Columns.Count || Differ(column => column.Number) || added.Exists(column => column.Number <= Attributes);

        // With FULL, no change in the WAL shows that the primary key was gone for a while.
        bool keyMayHaveLapsed = now.PrimaryKey != PrimaryKey && (IsIdentityFull || now.IsIdentityFull);
        return now switch
        {
            _ when now.Dropped != Dropped => "a column was dropped",
            _ when hasOtherColumns => "other columns are published",
            _ when Differ(column => column.Name) => "a column was renamed",
            _ when Differ(column => column.Type) => "a column has another type",
            _ when Differ(column => column.IsKey) || added.Exists(column => column.IsKey) || keyMayHaveLapsed => "it has another key",
            _ when added.Exists(column => column.HasMissing) => "a column was added with a default",
            _ when now.File != File && (added.Count > 0 || Differ(column => column.Revision)) => "its rows were rewritten",
            _ when !Types.Keys.All(now.Types.ContainsKey) => "an enum or a composite type of its columns was altered",

            // The new type may have been altered after its first values, which only the changes of a plain enum show.
            _ when now.Types.Any(type => type.Value is null && !Types.ContainsKey(type.Key)) => "a composite or a nested enum was added",
            _ => null,
        };

        bool Differ<T>(Func<LayoutColumn, T> part) => !Columns.Select(part).SequenceEqual(now.Columns.Take(Columns.Count).Select(part));
    }

    private string? PathTo(uint root) => Attachments?.IndexOf(FormattableString.Invariant($"/{root}."), StringComparison.Ordinal)
        is >= 0 and var at ? Attachments[..Attachments.IndexOf('/', at + 1)] : null;
}
