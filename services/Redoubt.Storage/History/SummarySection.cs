namespace Redoubt.Storage.History;

/// <summary>The parts of a summary, in the order of its file. Each is read and checked alone.</summary>
internal enum SummarySection
{
    /// <summary>The properties of <see cref="Summary"/>.</summary>
    Head,

    /// <summary>For each commit that changed a catalog: its end, its database, and whether it dropped a file.</summary>
    CatalogChanges,

    /// <summary><see cref="OpenTransactions"/> at the end.</summary>
    Open,

    /// <summary>What <see cref="EndingReader"/> reads.</summary>
    Endings,
}
