using Redoubt.Migration.Servers;

namespace Redoubt.Migration.Rights;

/// <summary>What a <see cref="RoleCopy"/> may change on the target.</summary>
/// <param name="Databases">Those whose own settings are copied.</param>
/// <param name="Created">The roles that the import has created. The copy adds to them.</param>
internal sealed record RolePolicy(string[] Databases, HashSet<string> Created, Skips Skips)
{
    /// <summary>The target's other roles may serve other databases too, and are never changed.</summary>
    public bool IsShared { get; init; }

    /// <summary>Changes to those other roles wait for the cutover, because a cancel must leave them as they were.</summary>
    public bool Defers { get; init; }

    /// <summary>The target is the old server, so its roles are the originals.</summary>
    public bool IsReversed { get; init; }

    /// <summary>A cutover or rollback follows.</summary>
    public bool IsFinal { get; init; }

    /// <summary>The databases do not exist yet, and the transaction is rolled back.</summary>
    public bool IsTrial { get; init; }

    /// <summary>Whether the import has a value of its own in a fact's place for now.</summary>
    public Func<RoleFact, bool> IsHeld { get; init; } = _ => false;

    /// <summary>The password of the source's user, who keeps it although the source hides its verifiers.</summary>
    public string? Password { get; init; }
}
