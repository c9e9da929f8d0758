namespace Redoubt.Operator.Planning.Rollouts;

/// <summary>
/// Restricts a plan while a rollout waits. Under any hold, a new compute pod gets the images of the last primary, so that no repair puts a
/// compute on storage of an earlier release.
/// </summary>
/// <param name="StorageImage">The image of new storage, gateway and stream pods; null: the wanted one.</param>
internal sealed record RolloutHold(RolloutScope Scope, string? StorageImage);
