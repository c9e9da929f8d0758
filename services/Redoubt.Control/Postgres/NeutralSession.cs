namespace Redoubt.Control.Postgres;

/// <summary>Session settings with which the agent and change streams connect, so that a user's own settings do not apply.</summary>
public static class NeutralSession
{
    public static IReadOnlyList<(string Name, string Value)> Settings { get; } =
    [
        ("role", "none"),
        ("default_transaction_read_only", "off"),
        ("default_transaction_deferrable", "off"),
        ("default_transaction_isolation", "read committed"),
        ("statement_timeout", "0"),
        ("lock_timeout", "0"),
        ("transaction_timeout", "0"),
        ("idle_session_timeout", "0"),
        ("idle_in_transaction_session_timeout", "0"),
        ("event_triggers", "off"),
        ("local_preload_libraries", ""),
        ("lc_messages", "C"),

        // The flush is the quorum. With "on" it would wait for synchronous standbys, which may need the agent's passwords to connect.
        ("synchronous_commit", "local"),
    ];

    /// <summary>The <c>options</c> of a connection of <paramref name="role"/>. Of two settings with one name, the later counts.</summary>
    public static string Options(IEnumerable<(string Name, string Value)> settings, string role) => string.Join(
        ' ', settings.Append(("exit_on_error", "off")).Append(("session_authorization", role)).Select(OptionOf));

    private static string OptionOf((string Name, string Value) setting) =>
        $"-c {setting.Name}={setting.Value.Replace("\\", @"\\", StringComparison.Ordinal).Replace(" ", "\\ ", StringComparison.Ordinal)}";
}
