using Npgsql;

namespace Redoubt.Compute.Tests;

/// <summary>Waits until PostgreSQL admits a client.</summary>
internal static class FirstAnswer
{
    /// <param name="ask">Connects and runs a query.</param>
    /// <param name="passes">The errors after which it asks again; null: all of Npgsql's.</param>
    public static async Task<string> OfAsync(Func<Task<string>> ask, Func<NpgsqlException, bool>? passes = null)
    {
        string refusal = "";
        return (await Wait.ForAsync("an answer", TryAsync, answer => answer is not null, describe: () => Task.FromResult(refusal)))!;

        async Task<string?> TryAsync()
        {
            try
            {
                return await ask();
            }
            catch (NpgsqlException e) when (passes?.Invoke(e) != false)
            {
                refusal = e.Message;
                return null;
            }
        }
    }
}
