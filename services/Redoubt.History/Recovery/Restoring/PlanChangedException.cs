namespace Redoubt.History.Recovery.Restoring;

/// <summary>An object cannot be completed, and is now blocked. The transaction must begin again, so that no half of it stays.</summary>
internal sealed class PlanChangedException : Exception;
