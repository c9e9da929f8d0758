namespace Redoubt.Control.Postgres;

/// <summary>
/// CPU architectures, named as in the node label <c>kubernetes.io/arch</c>. C's <c>char</c> is signed on one and unsigned on the other, and
/// before PostgreSQL 18 that decides the order within a trigram index (docs/decisions/0254).
/// </summary>
internal static class CpuArchitecture
{
    /// <summary>x86-64, where <c>char</c> is signed.</summary>
    public const string Amd64 = "amd64";

    /// <summary>AArch64, where <c>char</c> is unsigned.</summary>
    public const string Arm64 = "arm64";

    /// <summary>Whether a major version needs the architecture that wrote its data. Later ones have the sign in pg_control.</summary>
    public static bool Matters(int major) => major < 18;

    /// <summary>The termination message of a compute on the wrong architecture.</summary>
    public static string Refusal(string written) =>
        $"{Finding(written)}, and on another CPU architecture PostgreSQL 17 would miss rows in trigram indexes; run it on {written}, "
        + "or set REDOUBT_ANY_ARCHITECTURE: 1 in spec.settings and rebuild those indexes.";

    /// <summary>The architecture that a <see cref="Refusal"/> names; null for any other message.</summary>
    public static string? NamedIn(string? message) =>
        Array.Find([Amd64, Arm64], written => message?.Contains(Finding(written), StringComparison.Ordinal) == true);

    /// <summary>Operators of other releases look for these words.</summary>
    private static string Finding(string written) => $"The data was written on {written}";
}
