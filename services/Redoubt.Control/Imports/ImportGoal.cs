namespace Redoubt.Control.Imports;

/// <summary>The desired state of an import or export.</summary>
public enum ImportGoal
{
    /// <summary>Change nothing, and report the obstacles. An import that has begun under the same id goes on following.</summary>
    Check,

    /// <summary>Check, copy, and follow the source. It also withdraws a cutover that has not passed its point of no return.</summary>
    Follow,

    /// <summary>All of <see cref="Follow"/>, then lock the source's writers out and open the target.</summary>
    Cutover,

    /// <summary>After a cutover with <see cref="ImportOrder.Reverse"/>: a cutover in the other direction, back to the old server.</summary>
    Rollback,

    /// <summary>
    /// Before the cutover: remove everything from the source, and drop the copied databases. After it: end the reverse replication, and
    /// leave all data. Give this order, and wait for <see cref="ImportReport.IsSettled"/>, before a cluster is deleted.
    /// </summary>
    Cancel,
}
