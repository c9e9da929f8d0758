namespace Redoubt.Storage.Hosting;

/// <summary>How many connections the gRPC port has room for, within what the process may open.</summary>
/// <param name="Connections">Of peers that have said who they are.</param>
/// <param name="Unauthenticated">Of those that have not, of either kind.</param>
/// <param name="HelloTimeout">They say it within this time.</param>
/// <param name="Time">The clock for that.</param>
internal sealed record PortLimits(int Connections, int Unauthenticated, TimeSpan HelloTimeout, TimeProvider Time)
{
    /// <summary>What the options want, or less when the process may open few files: log and page store need theirs.</summary>
    public static PortLimits Of(NodeOptions options, int descriptors) => new(
        Math.Min(options.MaxConnections, descriptors / 2), Math.Min(options.MaxUnauthenticated, descriptors / 8), options.HelloTimeout,
        options.HelloTime);
}
