namespace Redoubt.History.Recovery;

/// <summary>A recovery is refused, but would work if the user named more tables.</summary>
/// <param name="problem">A clause that follows "because".</param>
/// <param name="tables">Their names as in SQL.</param>
internal sealed class TablesNeededException(string problem, IReadOnlyList<string> tables) : Exception(problem)
{
    public IReadOnlyList<string> Tables => tables;
}
