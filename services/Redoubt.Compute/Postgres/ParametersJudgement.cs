using Redoubt.Control.Postgres;

namespace Redoubt.Compute.Postgres;

/// <summary>What became of a parameters file.</summary>
/// <param name="Hash">SHA-256 of the file, in hexadecimal digits; empty before one is read.</param>
/// <param name="Rejected">What of it is not in force, and why.</param>
public sealed record ParametersJudgement(string Hash, IReadOnlyList<RejectedParameter> Rejected);
