namespace Redoubt.Migration.Checks;

/// <summary>The result of a <see cref="Preflight"/> check.</summary>
/// <param name="SourceVersion">Such as <c>15.8</c>.</param>
/// <param name="Bytes">The size of those tables with their indexes.</param>
/// <param name="Obstacles">The most severe first.</param>
public sealed record CheckResult(
    string SourceVersion, IReadOnlyList<string> Databases, int Tables, long Bytes, IReadOnlyList<Obstacle> Obstacles)
{
    public bool CanStart => Obstacles.All(obstacle => obstacle.Severity != Severity.Blocker);

    public bool CanReverse => Obstacles.All(obstacle => obstacle.Severity == Severity.Warning);
}
