using System.Globalization;

namespace Redoubt.Shared;

/// <summary>The PostgreSQL major version of the tests that do not name one.</summary>
internal static class TestMajor
{
    /// <summary><c>REDOUBT_TEST_POSTGRES</c>, else 17.</summary>
    public static int Default => Or(17);

    /// <summary><c>REDOUBT_TEST_POSTGRES</c>, else the given version.</summary>
    public static int Or(int major) => Environment.GetEnvironmentVariable("REDOUBT_TEST_POSTGRES") is { Length: > 0 } chosen
        ? int.Parse(chosen, CultureInfo.InvariantCulture) : major;
}
