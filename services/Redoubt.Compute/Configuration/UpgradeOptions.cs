using System.Runtime.InteropServices;
using Redoubt.Control.Environments;
using Redoubt.Control.Values;
using Redoubt.Processes;

namespace Redoubt.Compute.Configuration;

/// <summary>How the agent of a branch upgrades its parent's data to the branch's major version.</summary>
/// <param name="OldBin">Folder with the programs of the parent's version.</param>
/// <param name="Only">Whether the agent only upgrades, and serves no client.</param>
/// <param name="Rehearses">Whether the new version is started as a trial, even if no index needs a rebuild.</param>
/// <param name="Superuser">The expected name of the bootstrap superuser.</param>
/// <param name="CharIsSigned">Whether <c>char</c> was signed where the data was written, unless the volume shows it.</param>
public sealed record UpgradeOptions(string OldBin, bool Only, bool Rehearses, string Superuser, bool CharIsSigned)
{
    /// <summary>Whether <c>char</c> is signed in the Linux ABI of this processor.</summary>
    public static bool CharIsSignedHere =>
        RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.X86 or Architecture.LoongArch64;

    /// <summary>Returns null if the agent does not upgrade.</summary>
    /// <exception cref="ConfigurationException">A value is wrong, or has no effect.</exception>
    public static UpgradeOptions? Read(Settings s, bool isBranch)
    {
        if (s.Optional(Variables.UpgradeOldBin) is not { } oldBin)
        {
            string[] others = [Variables.UpgradeMode, Variables.UpgradeSuperuser, Variables.UpgradeChar];
            return Array.Find(others, name => s.Optional(name) is not null) is { } stray
                ? throw new ConfigurationException($"{stray} is set without {Variables.UpgradeOldBin}; set both or neither.")
                : null;
        }

        if (!isBranch)
        {
            throw new ConfigurationException($"{Variables.UpgradeOldBin} is set without {Variables.Branch}; only a branch is upgraded.");
        }

        string? mode = OneOf(Variables.UpgradeMode, "rehearse", "upgrade");
        bool isSigned = OneOf(Variables.UpgradeChar, "signed", "unsigned") is { } given ? given == "signed" : CharIsSignedHere;
        return new(
            Path.GetFullPath(oldBin), mode is not null, mode == "rehearse", s.Optional(Variables.UpgradeSuperuser) ?? "postgres", isSigned);

        string? OneOf(string name, string one, string other) => s.Optional(name) switch
        {
            null => null,
            var value when value == one || value == other => value,
            var value => throw new ConfigurationException($"{name} must be '{one}' or '{other}', not {UserText.Quote(value)}."),
        };
    }
}
