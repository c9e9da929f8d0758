namespace Redoubt.History.Tests.Undo.Model;

/// <summary>One version of a row. An undo, a recovery and a rewrite copy a version; any other write makes a new one.</summary>
/// <param name="Version">The transaction that made it.</param>
/// <param name="Id">Each column has its value, and the transaction that last changed that. NULL is -1.</param>
/// <param name="A">A column.</param>
/// <param name="B">Another.</param>
/// <param name="C">One that is added on the way, with the default 5.</param>
internal sealed record ModelRow(
    ulong Version, (int Value, ulong Since) Id, (int Value, ulong Since) A, (int Value, ulong Since) B, (int Value, ulong Since) C)
{
    public string Text => $"{Id.Value},{A.Value},{B.Value},{C.Value}";

    public static ModelRow New(ulong xid, int id, int a, int b) => new(xid, (id, xid), (a, xid), (b, xid), (5, 0));

    public ModelRow Set(ulong xid, int? id = null, int? a = null, int? b = null, int? c = null)
    {
        (int, ulong) Next((int Value, ulong) old, int? value) => value is { } given && given != old.Value ? (given, xid) : old;
        return new ModelRow(xid, Next(Id, id), Next(A, a), Next(B, b), Next(C, c));
    }

    /// <summary>This row without one update; null if a column of that has been changed since.</summary>
    public ModelRow? Without(ModelRow before, ModelRow after, ulong xid)
    {
        (int, ulong)? Back(Func<ModelRow, (int, ulong)> column) => (column(before) == column(after), column(this) == column(after)) switch
        {
            (true, _) => column(this),
            (_, true) => column(before),
            _ => null,
        };
        return (Back(row => row.Id), Back(row => row.A), Back(row => row.B), Back(row => row.C)) is ({ } id, { } a, { } b, { } c)
            ? new ModelRow(xid, id, a, b, c)
            : null;
    }
}
