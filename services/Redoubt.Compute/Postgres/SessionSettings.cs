using Redoubt.Control.Postgres;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Settings with which the agent's own SQL runs, whatever the configuration file, the database and the role say: what is asked for at the start of a
/// session (<c>PGC_S_CLIENT</c>, utils/guc.h) comes before all of these.
/// </summary>
internal static class SessionSettings
{
    private static readonly (string Name, string Value)[] All =
    [
        ("search_path", "pg_catalog"),
        .. NeutralSession.Settings,
        ("session_preload_libraries", ""),

        // Gateways name their backends by session ID. Under its PID each would pass for a direct session, and prevent sleep.
        ("redoubt.show_os_pids", "off"),

        // A verifier is no password, but it is nobody's to read.
        ("track_activities", "off"),
        ("log_statement", "none"),
        ("log_duration", "off"),
        ("log_min_duration_statement", "-1"),
        ("log_min_duration_sample", "-1"),
        ("log_transaction_sample_rate", "0"),
        ("log_min_error_statement", "panic"),
        ("log_parameter_max_length", "0"),
        ("log_parameter_max_length_on_error", "0"),
        ("debug_print_parse", "off"),
        ("debug_print_rewritten", "off"),
        ("debug_print_plan", "off"),
        ("pg_stat_statements.track", "none"),
        ("auto_explain.log_min_duration", "-1"),
        ("pgaudit.log", "none"),
    ];

    /// <summary>For <c>options</c> of a connection of <paramref name="role"/>.</summary>
    public static string ForConnection(string role) => NeutralSession.Options(All, role);

    /// <summary>The same for a user's script, which finds tables and libraries as any session of its database does.</summary>
    public static string ForScript(string role) => NeutralSession.Options(All.Where(s => s.Name is not ("search_path" or "session_preload_libraries" or "local_preload_libraries")), role);

    /// <summary>For the command line of single-user mode.</summary>
    public static IEnumerable<string> ForSingleUser() => All.SelectMany(s => new[] { "-c", $"{s.Name}={s.Value}" });
}
