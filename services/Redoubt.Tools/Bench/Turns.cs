using Redoubt.Local.Children;

namespace Redoubt.Tools.Bench;

/// <summary>Measures sides that exist at the same time one after the other. The order alternates, so that a drift affects all.</summary>
/// <remarks>Rounds count from 0. <c>announce</c> is called as a round begins.</remarks>
internal static class Turns
{
    /// <summary>The sides in the order of their turns: reversed in every other round.</summary>
    public static IEnumerable<TSide> InOrder<TSide>(IEnumerable<TSide> sides, int round) => round % 2 == 0 ? sides : sides.Reverse();

    /// <summary>Gives each side a turn in every round.</summary>
    /// <returns>The results, indexed by side and then by round.</returns>
    public static async Task<List<T>[]> TakeAsync<TSide, T>(
        List<TSide> sides, int rounds, Func<TSide, int, Task<T>> turn, Action<int>? announce = null)
    {
        List<T>[] results = [.. sides.Select(_ => new List<T>())];
        for (int round = 0; round < rounds; round++)
        {
            announce?.Invoke(round);
            foreach (var (index, side) in InOrder(sides.Index(), round))
            {
                results[index].Add(await turn(side, round));
            }
        }

        return results;
    }

    /// <summary>Like <see cref="TakeAsync"/>, with all other sides suspended. Only the first <c>measured</c> sides get turns.</summary>
    public static Task<List<T>[]> TakeAloneAsync<TSide, T>(
        List<TSide> sides, int rounds, Func<TSide, int, Task<T>> turn, Action<int>? announce = null, int? measured = null)
        where TSide : class, IBenchSide
    {
        return TakeAsync(sides[..(measured ?? sides.Count)], rounds, AloneAsync, announce);

        async Task<T> AloneAsync(TSide side, int round)
        {
            var others = await Task.WhenAll(sides.Where(other => other != side).Select(other => other.ProcessesAsync()));
            using var paused = new PausedProcesses(others.SelectMany(roots => roots).Select(root => root.Pid));
            return await turn(side, round);
        }
    }

    /// <summary>Takes turns between two measurements. The baseline begins.</summary>
    public static async Task<List<(T Ours, T Theirs)>> AlternateAsync<T>(
        int rounds, Func<Task<T>> ours, Func<Task<T>> theirs, Action<int>? announce = null)
    {
        var results = await TakeAsync([theirs, ours], rounds, (measure, _) => measure(), announce);
        return [.. results[1].Zip(results[0])];
    }
}
