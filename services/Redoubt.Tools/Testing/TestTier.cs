namespace Redoubt.Tools.Testing;

/// <summary>How much of the suite a run covers. Each tier includes the ones before it.</summary>
internal enum TestTier
{
    /// <summary>In-process tests, one oracle run, some simulated schedules, one cluster test for each guarantee.</summary>
    Quick,

    /// <summary>Everything but the soaks.</summary>
    Full,

    /// <summary>The soaks too, and the long form of tests that have one.</summary>
    Soak,
}
