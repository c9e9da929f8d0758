using Redoubt.Local.Children;

namespace Redoubt.Tools.Bench;

/// <summary>Sides that exist at the same time are measured one after the other, while the others are suspended.</summary>
internal static class Turns
{
    /// <summary>Gives each of the first sides a turn in every round, in reverse order in every other round.</summary>
    /// <param name="all">All sides.</param>
    /// <param name="measured">How many of them get turns.</param>
    /// <param name="rounds">Turns of each.</param>
    /// <param name="turn">Gets the side and the round, from 0.</param>
    /// <returns>By side, then by round.</returns>
    public static async Task<List<T>[]> TakeAsync<TSide, T>(List<TSide> all, int measured, int rounds, Func<TSide, int, Task<T>> turn)
        where TSide : class, IBenchSide
    {
        List<T>[] results = [.. Enumerable.Range(0, measured).Select(_ => new List<T>())];
        for (int round = 0; round < rounds; round++)
        {
            foreach (var (index, side) in round % 2 == 0 ? all[..measured].Index() : all[..measured].Index().Reverse())
            {
                var others = await Task.WhenAll(all.Where(other => other != side).Select(other => other.ProcessesAsync()));
                using (new PausedProcesses(others.SelectMany(roots => roots).Select(root => root.Pid)))
                {
                    results[index].Add(await turn(side, round));
                }
            }
        }

        return results;
    }
}
