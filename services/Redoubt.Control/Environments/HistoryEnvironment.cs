namespace Redoubt.Control.Environments;

/// <summary>What <c>Redoubt.Compute history</c> needs besides a primary's variables. A null member leaves its variable unset.</summary>
public sealed record HistoryEnvironment
{
    /// <summary>The argument that selects this mode of the compute's program.</summary>
    public const string Mode = "history";

    /// <summary>Where the live cluster takes writes: its gateway if it has one.</summary>
    public required string LiveHost { get; init; }

    public required int LivePort { get; init; }

    /// <summary>A superuser; null: <c>postgres</c>.</summary>
    public string? LiveUser { get; init; }

    /// <summary>File with that user's password.</summary>
    public string? LivePasswordFile { get; init; }

    /// <summary>Folder with the <c>ca.crt</c> of the server's certificate, if that is known; null: the server is not verified.</summary>
    public string? LiveTlsDir { get; init; }

    /// <summary>The application's database; null: <c>postgres</c>.</summary>
    public string? Database { get; init; }

    public IEnumerable<KeyValuePair<string, string>> ToVariables() => new VariableList
    {
        { Variables.HistoryLiveHost, LiveHost },
        { Variables.HistoryLivePort, LivePort },
        { Variables.HistoryLiveUser, LiveUser },
        { Variables.HistoryLivePasswordFile, LivePasswordFile },
        { Variables.HistoryLiveTlsDir, LiveTlsDir },
        { Variables.HistoryDatabase, Database },
    };
}
