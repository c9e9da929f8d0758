using System.Diagnostics;
using Redoubt.Compute.Postgres;

namespace Redoubt.Compute.Tests;

public sealed class SystemAuthoritiesTests
{
    private const string Place = "SSL_CERT_DIR";

    [Fact]
    public void Postgres_gets_those_that_the_agent_was_started_with()
    {
        var start = new ProcessStartInfo { Environment = { [Place] = "/dev/null" } };
        PostgresServer.SetEnvironment(start, new Dictionary<string, string>());
        Assert.Equal(Environment.GetEnvironmentVariable(Place), start.Environment.TryGetValue(Place, out string? given) ? given : null);
    }
}
