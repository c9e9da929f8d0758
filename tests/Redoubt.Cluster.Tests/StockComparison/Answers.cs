namespace Redoubt.Cluster.Tests.StockComparison;

/// <summary>What both servers answered: one line a row, with <c>|</c> between the columns.</summary>
internal sealed record Answers(string Redoubt, string Stock)
{
    public static string[][] Rows(string answer) =>
        [.. answer.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(r => r.Split('|'))];
}
