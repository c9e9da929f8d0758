namespace Redoubt.Load.Samples;

/// <summary>A session at the head of a chain of lock waits.</summary>
/// <param name="Pid">As SQL shows it; 0 for a prepared transaction, or for several sessions.</param>
/// <param name="State">As in <c>pg_stat_activity</c>.</param>
/// <param name="Query">Its current or last statement.</param>
public readonly record struct Blocker(int Pid, Term User, Term Application, Term State, Term Query, Term Blocked)
{
    /// <summary>Stands for all blockers that were too rare to keep.</summary>
    public static Blocker Other { get; } = new(0, Term.Other, Term.Other, Term.Other, Term.Other, Term.Other);
}
