namespace Redoubt.Compute.Volume;

/// <summary>A newer writer has opened the volume. This one must stop at once and may not acknowledge anything.</summary>
public sealed class FencedException(ulong epoch, ulong newer, string segment)
    : Exception($"{(epoch == 0 ? "a later primary has the volume" : $"epoch {epoch} is fenced")}: {segment} is at epoch {newer}")
{
    /// <summary>The newer writer's.</summary>
    public ulong Newer { get; } = newer;
}
