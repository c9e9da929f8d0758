namespace Redoubt.Gateway.Routing;

/// <summary>What the status says of the routes.</summary>
/// <param name="Version">Changes with the other members.</param>
/// <param name="Wanted">Names of the routes for which a client waits and no agent is linked.</param>
/// <param name="Hash">Of the list in force; null before the first.</param>
/// <param name="Nonce">What the next list's signature must cover.</param>
internal sealed record RoutesState(string Version, IReadOnlyList<string> Wanted, string? Hash, string Nonce);
