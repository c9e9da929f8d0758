namespace Redoubt.Control.Upgrades;

/// <summary>Something that an upgrade changes or cannot carry over.</summary>
/// <param name="Kind">One of <see cref="UpgradeFindingKinds"/>.</param>
/// <param name="Message">One sentence that names the objects and says what happens to them.</param>
public sealed record UpgradeFinding(string Kind, string Message);
