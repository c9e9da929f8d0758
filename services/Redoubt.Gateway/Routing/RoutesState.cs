namespace Redoubt.Gateway.Routing;

/// <summary>The routes' part of the gateway's status.</summary>
/// <param name="Version">Changes with the other members.</param>
/// <param name="Wanted">Names of the routes for which a client waits and no agent is linked.</param>
/// <param name="Hash">The hash of the current list; null before the first.</param>
/// <param name="Nonce">What the next list's signature must cover.</param>
internal sealed record RoutesState(string Version, IReadOnlyList<string> Wanted, string? Hash, string Nonce);
