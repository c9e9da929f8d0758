namespace Redoubt.Migration.Physical;

/// <summary>The cluster of a physical import, as far as it is known before it has a database.</summary>
/// <param name="AskAsync">
/// Runs queries in a throwaway database made by the cluster's own programs. Each answer is the last statement's value; null for an error.
/// </param>
public sealed record PhysicalTarget(int Major, Func<IReadOnlyList<string>, CancellationToken, Task<IReadOnlyList<string?>>> AskAsync)
{
    /// <summary>The parameters that its user has set.</summary>
    public IReadOnlyDictionary<string, string> Parameters { get; init; } = new Dictionary<string, string>();

    /// <summary>Whether it sets the password of the superuser.</summary>
    public bool SetsSuperuserPassword { get; init; }

    /// <summary>The application's role, if it sets that one's password.</summary>
    public string? AppRole { get; init; }

    /// <summary>The application's database, which its URIs name.</summary>
    public string? AppDatabase { get; init; }
}
