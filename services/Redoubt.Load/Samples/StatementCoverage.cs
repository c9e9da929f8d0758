namespace Redoubt.Load.Samples;

/// <summary>What a <see cref="Reading"/> has of <c>pg_stat_statements</c>, the least first. The values are stored.</summary>
internal enum StatementCoverage
{
    /// <summary>The library is not in <c>shared_preload_libraries</c>.</summary>
    NotLoaded = 0,

    /// <summary>The sampler's database lacks the extension in a version and a schema that it can use.</summary>
    NotInstalled = 1,

    /// <summary>Nothing: it is the first reading, or the counters were reset or could not be read.</summary>
    Unknown = 2,

    /// <summary>A statement that is not listed may have been called.</summary>
    Some = 3,

    /// <summary>Every statement that was called.</summary>
    All = 4,
}
