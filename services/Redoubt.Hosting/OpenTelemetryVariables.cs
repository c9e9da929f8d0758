using Microsoft.Extensions.Configuration;

namespace Redoubt.Hosting;

/// <summary>Gives the OpenTelemetry SDK its standard variables. It reads the host's configuration, which is empty in our servers.</summary>
public static class OpenTelemetryVariables
{
    /// <summary>Adds the process's <c>OTEL_*</c> variables, and no others, to a configuration.</summary>
    public static IConfigurationBuilder AddOpenTelemetryVariables(this IConfigurationBuilder configuration) =>
        configuration.AddInMemoryCollection(Environment.GetEnvironmentVariables().Keys.Cast<string>()
            .Where(name => name.StartsWith("OTEL_", StringComparison.Ordinal))
            .Select(name => KeyValuePair.Create(name, Environment.GetEnvironmentVariable(name))));
}
