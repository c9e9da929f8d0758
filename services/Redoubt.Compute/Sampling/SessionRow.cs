using System.Globalization;
using System.Text;

namespace Redoubt.Compute.Sampling;

/// <summary>A row of <c>pg_stat_activity</c>. Its texts have one character for each byte, because databases differ in encoding.</summary>
/// <param name="columns">As <see cref="Columns"/> lists them.</param>
internal sealed class SessionRow(string?[] columns)
{
    /// <summary>A long statement is cut as bytes, because it need not be valid in the encoding of the sampler's database.</summary>
    public const string Columns = """
        pid, leader_pid, backend_type, state, wait_event_type, wait_event, datid, pg_get_userbyid(usesysid), application_name,
        client_port = -1 AND application_name LIKE 'redoubt%', query_id, query_start < now() - interval '1 s',
        CASE WHEN octet_length(query) <= 4096 THEN query END,
        CASE WHEN octet_length(query) > 4096 THEN encode(substr(textsend(query), 1, 4096), 'hex') END
        """;

    public int Pid { get; } = (int)Number(columns[0]);

    /// <summary>The PID of a parallel worker's leader; otherwise 0.</summary>
    public int LeaderPid => (int)Number(columns[1]);

    public string Type => columns[2] ?? "";

    public string? State => columns[3];

    public string? WaitType => columns[4];

    public string? Wait => columns[5];

    public string? DatabaseId => columns[6];

    public string? User => columns[7];

    public string? Application => columns[8];

    public long QueryId => Number(columns[10]);

    /// <summary>Whether the statement began more than a second ago.</summary>
    public bool IsLong => columns[11] == "t";

    public string Query => columns[12] ?? Encoding.Latin1.GetString(Convert.FromHexString(columns[13] ?? ""));

    /// <summary>Whether the session has <c>track_activities</c> off, as all of the agent's sessions do.</summary>
    public bool IsUntracked => State == "disabled";

    /// <summary>Whether it works for a user now. Only the agent and its machine's administrator reach the Unix socket.</summary>
    public bool IsLoad => columns[9] != "t" && (Type, State) switch
    {
        ("client backend", "disabled") => Wait != "ClientRead",
        (_, not ("active" or "fastpath function call")) => false,
        ("client backend" or "parallel worker", _) => true,
        _ => WaitType is not ("Activity" or "Client" or "Extension") || Wait == Load.Samples.WaitNames.PagesEvent,
    };

    private static long Number(string? text) => text is null ? 0 : long.Parse(text, CultureInfo.InvariantCulture);
}
