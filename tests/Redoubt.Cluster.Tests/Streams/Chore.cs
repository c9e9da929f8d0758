namespace Redoubt.Cluster.Tests.Streams;

/// <summary>What a <see cref="Workload"/> does once in a while, beside its small transactions.</summary>
internal enum Chore
{
    /// <summary>A transaction of more events than one batch holds.</summary>
    LargeTransaction,

    /// <summary>A rollback of as many changes.</summary>
    LargeRollback,

    /// <summary>A transaction that stays open while others commit.</summary>
    LongTransaction,

    Truncate,

    /// <summary>Columns are added and dropped between the changes of one transaction.</summary>
    ChangeColumns,

    RewriteTable,

    RewriteCatalog,

    AddTable,
}
