namespace Redoubt.Local.Requests;

/// <summary>The supervisor's answer to an <see cref="UpgradeRequest"/>.</summary>
/// <param name="Lines">Progress for the user, after the lines that the command has.</param>
/// <param name="Result">Null while it is under way.</param>
internal sealed record UpgradeAnswer(IReadOnlyList<string> Lines, UpgradeResult? Result);
