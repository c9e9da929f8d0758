using Redoubt.Compute.Postgres;

namespace Redoubt.Compute.Tests;

/// <summary>The background workers of a copy are held back where a parameter can do it, and named otherwise.</summary>
public sealed class CopyParametersTests
{
    [Theory]
    [InlineData("pg_stat_statements", null, "")]
    [InlineData("pg_stat_statements, \"$libdir/pg_cron.so\"", null, "cron.launch_active_jobs=off")]
    [InlineData("pg_cron", "on", "")]
    [InlineData("pglogical,pg_cron", null, "cron.launch_active_jobs=off shared_preload_libraries=")]
    public void Cron_jobs_wait_for_the_owner_and_other_workers_get_a_warning(string libraries, string? launch, string expected)
    {
        var user = new Dictionary<string, string> { ["shared_preload_libraries"] = libraries };
        if (launch is not null)
        {
            user["cron.launch_active_jobs"] = launch;
        }

        Assert.Equal(expected, string.Join(' ', CopyParameters.Of(user, holdFailure: null).Select(p => $"{p.Name}={p.Value}")));
    }
}
