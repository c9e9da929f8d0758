namespace Redoubt.Migration.Checks;

/// <summary>Finds the obstacles to a logical import or export. It only reads.</summary>
public static class Preflight
{
    /// <exception cref="Servers.MigrationException">A server cannot be reached, or refuses the login.</exception>
    public static Task<CheckResult> RunAsync(CheckRequest request, CancellationToken cancellation) => throw new NotImplementedException();
}
