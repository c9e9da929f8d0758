namespace Redoubt.EndToEnd;

/// <summary>Tells <c>./redoubt test</c> that the parallel tests are over, so that it may start the suites that have time limits.</summary>
public sealed class SerialPhase
{
    /// <summary>xUnit calls this before the first test of <see cref="Collections.Alone"/>.</summary>
    public SerialPhase()
    {
        if (Environment.GetEnvironmentVariable("REDOUBT_E2E_SERIAL_FILE") is { Length: > 0 } file)
        {
            File.WriteAllBytes(file, []);
        }
    }
}
