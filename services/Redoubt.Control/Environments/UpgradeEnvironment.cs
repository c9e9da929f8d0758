namespace Redoubt.Control.Environments;

/// <summary>What the agent of a branch needs to upgrade its parent's data. A null member leaves its variable unset.</summary>
public sealed record UpgradeEnvironment
{
    /// <summary>Folder with the programs of the parent's major version.</summary>
    public required string OldBin { get; init; }

    /// <summary>The agent only upgrades: it waits for its branch, does not isolate it as a copy, and serves no client.</summary>
    public bool Only { get; init; }

    /// <summary>The new version is also started when no index needs a rebuild, to prove that it can be.</summary>
    public bool Rehearses { get; init; }

    /// <summary>The bootstrap superuser, as the rehearsal has reported it.</summary>
    public string? Superuser { get; init; }

    /// <summary>Whether <c>char</c> is signed where the primary runs; null: as where the agent runs.</summary>
    public bool? CharIsSigned { get; init; }

    public IEnumerable<KeyValuePair<string, string>> ToVariables() => new VariableList
    {
        { Variables.UpgradeOldBin, OldBin },
        { Variables.UpgradeMode, (Only, Rehearses) switch { (true, true) => "rehearse", (true, false) => "upgrade", _ => null } },
        { Variables.UpgradeSuperuser, Superuser },
        { Variables.UpgradeChar, CharIsSigned switch { true => "signed", false => "unsigned", null => null } },
    };
}
