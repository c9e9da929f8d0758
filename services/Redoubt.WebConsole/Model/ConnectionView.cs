namespace Redoubt.WebConsole.Model;

/// <summary>How an application reaches the cluster. It has no password.</summary>
/// <param name="Host">The host for writes.</param>
/// <param name="Port">The port for writes.</param>
/// <param name="User">The application's role, or the superuser if there is none.</param>
public sealed record ConnectionView(string Host, int Port, string User, string Database)
{
    /// <summary>The <c>host:port</c> that spreads reads over the replicas; null: the cluster has no replica for that.</summary>
    public string? ReadAddress { get; init; }

    /// <summary>The Kubernetes Secret with the password.</summary>
    public string? Secret { get; init; }

    /// <summary>libpq's password file, if that has the user's password.</summary>
    public string? PassFile { get; init; }
}
