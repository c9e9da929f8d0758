namespace Redoubt.Compute.Follow;

/// <summary>The volume has WAL that the followed archive's history lacks, so nothing of that archive may be added.</summary>
internal sealed class DivergedException(long? commits) : Exception("its WAL has diverged from that of the archive")
{
    /// <summary>The number of commits after the fork; null if the fork is unknown or its WAL is gone.</summary>
    public long? Commits => commits;
}
