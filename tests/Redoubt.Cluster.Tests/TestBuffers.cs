namespace Redoubt.Cluster.Tests;

/// <summary>The shared buffers of the fault campaign and of the comparison with stock.</summary>
internal static class TestBuffers
{
    /// <summary>Far less than their tables, so that pages are read from the cache and from storage all the time.</summary>
    public const string Size = "512kB";
}
