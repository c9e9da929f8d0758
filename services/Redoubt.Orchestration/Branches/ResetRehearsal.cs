using System.Security.Cryptography;
using System.Text;

namespace Redoubt.Orchestration.Branches;

/// <summary>
/// Rehearses a reset in a trial branch (docs/decisions/0232). A reset discards the old volume at once, and the new one opens only if its
/// scripts and its major upgrade succeed on the parent's present data.
/// </summary>
internal static class ResetRehearsal
{
    /// <summary><see cref="Outdated"/> is the trial branch of an earlier request.</summary>
    public enum Trial { None, Outdated, Starting, Open, Failed }

    public enum Step { Delete, Create, Await, Refuse }

    /// <summary>No step means that the reset may begin.</summary>
    public static Step[] Plan(Trial trial) => trial switch
    {
        Trial.Outdated => [Step.Delete],
        Trial.None => [Step.Create],
        Trial.Starting => [Step.Await],
        Trial.Failed => [Step.Refuse],
        _ => [],
    };

    /// <summary>The trial's name follows from the branch's, so one that a kill has left is found again.</summary>
    public static string NameOf(string branch) =>
        $"reset-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(branch)))[..16]}";
}
