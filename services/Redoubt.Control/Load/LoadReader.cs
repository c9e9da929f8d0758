using System.Text.Json;
using Redoubt.Control.Values;

namespace Redoubt.Control.Load;

/// <summary>
/// Reads a <see cref="LoadReport"/> by running <c>Redoubt.Storage load</c> beside a copy. Any copy gives the whole answer, so the next one
/// is asked when one fails or is slow. A platform says how the program is run.
/// </summary>
public static class LoadReader
{
    /// <summary>How many copies are tried at most: as many as there are zones. If all fail, no single copy is at fault.</summary>
    private const int MostCopies = 3;

    /// <summary>How long to wait before the next copy is asked as well. A copy on a lost node neither answers nor fails.</summary>
    private static readonly TimeSpan AskNextAfter = TimeSpan.FromSeconds(2);

    /// <summary>Runs the storage program with the environment of a copy, and must end the program on cancellation.</summary>
    /// <param name="cancellation">Cancelled when another copy has answered, or when the caller has given up.</param>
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
            // The cause is the last line of standard error, apart from the line that kubectl exec appends.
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
