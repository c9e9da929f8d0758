using Redoubt.Control.History;
using Redoubt.Control.Values;
using Redoubt.Protocol;

namespace Redoubt.Control.Load;

/// <summary>The unparsed options of <c>load</c>, for both command lines. Each member is named after its option; null: not given.</summary>
public sealed record LoadArguments
{
    private static readonly TimeSpan DefaultRange = TimeSpan.FromHours(1);

    public string? Since { get; init; }

    public string? Until { get; init; }

    public string? By { get; init; }

    public string? Branch { get; init; }

    public string? Instance { get; init; }

    /// <summary><c>-o</c>: table or json.</summary>
    public string? Output { get; init; }

    /// <summary>Whether the report is printed as JSON instead of drawn.</summary>
    public bool IsJson => Output == "json";

    /// <summary>Validates the options and converts them to a query.</summary>
    /// <param name="now">What relative times refer to.</param>
    /// <returns>A query whose <see cref="LoadQuery.Volume"/> the caller fills in.</returns>
    /// <exception cref="FormatException">Wrong usage; the message is one sentence for the user.</exception>
    public LoadQuery ToQuery(DateTimeOffset now)
    {
        now = now.AddTicks(-(now.UtcTicks % TimeSpan.TicksPerMicrosecond));
        var since = HistoryArguments.ReadBound("--since", Since, now);
        var until = HistoryArguments.ReadBound("--until", Until, now) is { } end && end < now ? end : (DateTimeOffset?)null;
        string? mistake = this switch
        {
            { Output: not (null or "table" or "json") } =>
                $"-o {UserText.Quote(Output)} is not a format of this command; write table or json.",
            { Branch: not null } when !BranchName.IsValid(Branch) =>
                $"{UserText.Quote(Branch)} is not a valid branch name; {BranchName.Rule}.",
            { Instance: not null } when Instance.Trim().Length == 0 => "--instance is empty; give it a value.",
            _ when since > now => HistoryArguments.Future("--since", Since!, since.Value, now),
            _ when since > until => "--since is later than --until; swap them.",
            _ when since == (until ?? now) => "The range of time is empty; write an earlier --since, such as 1h.",
            _ when (since ?? until) <= DateTimeOffset.UnixEpoch + DefaultRange => "The range begins before 1970; write --since 7d for all.",
            _ => null,
        };
        if (mistake is not null)
        {
            throw new FormatException(mistake);
        }

        return new LoadQuery { Volume = "", From = since ?? (until ?? now) - DefaultRange, To = until, By = ReadBy(), Instance = Instance };
    }

    private LoadDimension ReadBy() => By switch
    {
        null or "wait" => LoadDimension.Wait,
        "query" => LoadDimension.Query,
        "user" => LoadDimension.User,
        "application" => LoadDimension.Application,
        _ => throw new FormatException($"--by {UserText.Quote(By)} is not possible; write wait, query, user or application."),
    };
}
