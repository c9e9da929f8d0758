using System.Text.Json;
using Redoubt.Control.Values;

namespace Redoubt.Control.Load;

/// <summary>
/// Reads a <see cref="LoadReport"/> by running <c>Redoubt.Storage load</c> beside a copy. Any copy gives the whole answer, so the next one
/// is asked when one fails or is slow. A platform says how the program is run.
/// </summary>
public static class LoadReader
{
    /// <summary>At most one copy in each zone is tried. An error on all of them is not a copy's fault.</summary>
    private const int MostCopies = 3;

    /// <summary>When the next copy is asked too, because a copy on a lost node neither answers nor fails.</summary>
    private static readonly TimeSpan AskNextAfter = TimeSpan.FromSeconds(2);

    /// <summary>Runs the storage program with the environment of a copy. It must end the program when it is cancelled.</summary>
    /// <param name="cancellation">Another copy has answered, or the caller has given up.</param>
    public delegate Task<(int ExitCode, string Output, string Errors)> Runner<in TCopy>(
        TCopy copy, string[] arguments, CancellationToken cancellation);

    /// <summary>Returns the first report that a copy gives.</summary>
    /// <param name="copies">At least one, the most promising first.</param>
    /// <exception cref="LoadUnavailableException">No copy has answered.</exception>
    public static async Task<LoadReport> ReadAsync<TCopy>(
        LoadQuery query, IEnumerable<TCopy> copies, Runner<TCopy> run, CancellationToken cancellation)
    {
        string[] arguments = LoadCall.Arguments(query);
        var untried = new Queue<TCopy>(copies.Take(MostCopies));
        List<Task<LoadReport>> running = [];
        LoadUnavailableException? failure = null;
        using var answered = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            while (untried.Count + running.Count > 0)
            {
                if (untried.TryDequeue(out var copy))
                {
                    running.Add(AskAsync(copy));
                }

                await Task.WhenAny([.. running, Task.Delay(AskNextAfter, answered.Token)]);
                cancellation.ThrowIfCancellationRequested();
                foreach (var ended in running.FindAll(attempt => attempt.IsCompleted))
                {
                    running.Remove(ended);
                    try
                    {
                        return await ended;
                    }
                    catch (LoadUnavailableException e)
                    {
                        failure ??= e;
                    }
                }
            }

            throw failure ?? new LoadUnavailableException("no copy of storage runs");
        }
        finally
        {
            await answered.CancelAsync();
            await Task.WhenAll(running.Cast<Task>()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task<LoadReport> AskAsync(TCopy copy) => Report(await run(copy, arguments, answered.Token));
    }

    private static LoadReport Report((int ExitCode, string Output, string Errors) result)
    {
        if (result.ExitCode != 0)
        {
            // kubectl exec adds a line of its own.
            string error = result.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .LastOrDefault(line => !line.StartsWith("command terminated with exit code", StringComparison.Ordinal))
                ?? $"the storage program has ended with status {result.ExitCode}";
            error = error.Replace("redoubt-storage: ", "", StringComparison.Ordinal).TrimEnd('.');
            throw new LoadUnavailableException(UserText.Escape(error));
        }

        try
        {
            return JsonSerializer.Deserialize(result.Output, LoadJson.Default.LoadReport) ?? throw new JsonException();
        }
        catch (JsonException)
        {
            throw new LoadUnavailableException("the answer of storage is incomplete");
        }
    }
}
