namespace Redoubt.Local.Clusters;

/// <summary>What <c>upgrade --rollback</c> returns to.</summary>
/// <param name="Snapshot">The snapshot that the upgrade has taken of the old volume.</param>
/// <param name="NextXid">The first transaction ID after the upgrade.</param>
public sealed record RollbackPoint(string Snapshot, int Postgres, DateTimeOffset Time, long NextXid);
