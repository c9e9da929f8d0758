namespace Redoubt.Local.Clusters;

/// <summary>Detects that a restore is making progress, so that the wait for its start does not time out.</summary>
internal sealed class SeedingWatch
{
    private readonly Dictionary<string, (int Percent, long Bytes, long Pages)> _furthest = [];

    /// <summary>Whether any storage process is further than it ever was. One that fails and repeats its work is not.</summary>
    public bool HasAdvanced(ClusterStatus status)
    {
        bool advanced = false;
        foreach (var process in status.Processes)
        {
            if (process.Seeding is { } seeding)
            {
                var now = (seeding.Percent, seeding.AppliedBytes, seeding.Problem is null ? seeding.CopiedPages : 0);
                if (now.CompareTo(_furthest.GetValueOrDefault(process.Name)) > 0)
                {
                    _furthest[process.Name] = now;
                    advanced = true;
                }
            }
        }

        return advanced;
    }
}
