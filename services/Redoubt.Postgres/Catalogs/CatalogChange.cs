namespace Redoubt.Postgres.Catalogs;

/// <summary>An object that differs between two <see cref="CatalogDigest"/>s.</summary>
/// <param name="Name">Its type and name, such as <c>table public.orders</c>.</param>
/// <param name="Kind">One of this type's constants.</param>
internal sealed record CatalogChange(string Name, string Kind)
{
    public const string Created = "created", Dropped = "dropped", Changed = "changed";

    /// <summary>The table has the same definition, but its values may all differ.</summary>
    public const string Rewritten = "rewritten";

    public override string ToString() => $"{Name} was {Kind}";
}
