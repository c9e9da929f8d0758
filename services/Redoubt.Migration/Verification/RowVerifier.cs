using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Verification;

/// <summary>Compares every replicated row while the source takes writes.</summary>
/// <param name="source">Publishes.</param>
/// <param name="target">Subscribes, and has finished the first copy of all tables.</param>
/// <param name="catchUp">Ends when a database of the target shows all that the source had committed before the call.</param>
public sealed class RowVerifier(Server source, Server target, Func<string, CancellationToken, Task> catchUp)
{
    /// <summary>How many differences are named.</summary>
    public const int Limit = 100;

    /// <summary>Is told the tables and rows that are done, after each table.</summary>
    public Action<int, long>? Progress { get; init; }

    /// <exception cref="MigrationException">A server is lost, or refuses to show all rows.</exception>
    public Task<VerifyResult> RunAsync(IReadOnlyList<string> databases, CancellationToken cancellation) =>
        throw new NotImplementedException($"{source}{target}{catchUp}");
}
