using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Snapshots;

/// <summary>What a poll needs beside votes where pages have three copies: three of four voters may hold the same shard.</summary>
/// <param name="Needed">Holders of each shard.</param>
/// <param name="PagesOf">The partitions that an answer promises.</param>
internal sealed record ShardQuorum<T>(int Needed, Func<T, Partitions> PagesOf)
{
    /// <returns>Which shard has too few holders; null: none.</returns>
    public string? Shortage(VolumeConfiguration? configuration, IEnumerable<(int Copy, T Value)> answers)
    {
        foreach (var shard in configuration.IsDivided() ? Partitions.Shards : [])
        {
            int holders = answers.Count(answer => (PagesOf(answer.Value) & configuration.AssignedTo(answer.Copy)).Covers(shard));
            if (holders < Needed)
            {
                return $"{shard} has {Plural.Of(holders, "holder")} with the pages of that point, and needs {Needed}";
            }
        }

        return null;
    }
}
