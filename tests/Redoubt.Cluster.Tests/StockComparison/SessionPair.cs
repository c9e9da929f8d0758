using System.Text;
using Npgsql;

namespace Redoubt.Cluster.Tests.StockComparison;

/// <summary>A session on each server, in the same database. No drawn statement may fail, so an error on either is a failure.</summary>
internal sealed class SessionPair(NpgsqlConnection redoubt, NpgsqlConnection stock, Journal journal) : IAsyncDisposable
{
    /// <summary>Runs statements as a step of the journal, and compares their results.</summary>
    public Task RunAsync(int? seed, string sql)
    {
        journal.Add(seed, sql + ";");
        return CompareAsync(seed, sql);
    }

    public async Task CompareAsync(int? seed, string sql)
    {
        if (await TryAskAsync(seed, sql) is { } answers)
        {
            journal.Compare(seed, sql, answers);
        }
    }

    /// <summary>Null: the seed has failed with an error. An error that belongs to no seed ends the batch.</summary>
    public async Task<Answers?> TryAskAsync(int? seed, string sql)
    {
        try
        {
            return await AskAsync(sql);
        }
        catch (InvalidOperationException e) when (seed is not null && e.InnerException is PostgresException { Severity: "ERROR" })
        {
            journal.Fail(seed, e.Message);
            _ = await AskAsync("ROLLBACK");
            return null;
        }
    }

    public Task<Answers> AskAsync(string sql) => AskAsync(sql, sql);

    /// <summary>For a question that names something which differs between the servers, such as an LSN.</summary>
    public async Task<Answers> AskAsync(string onRedoubt, string onStock)
    {
        var both = Task.WhenAll(AnswerAsync(redoubt, "Redoubt", onRedoubt), AnswerAsync(stock, "stock", onStock));
        try
        {
            string[] answers = await Wait.ForAsync(onRedoubt, both);
            return new Answers(answers[0], answers[1]);
        }
        catch (InvalidOperationException e) when (both.Exception is { InnerExceptions: [_, var second] })
        {
            throw new InvalidOperationException($"{e.Message}\n    stock:   {second.GetBaseException().Message}", e.InnerException);
        }
    }

    public Task OnStockAsync(string sql) => Wait.ForAsync(sql, AnswerAsync(stock, "stock", sql));

    public async ValueTask DisposeAsync()
    {
        await redoubt.DisposeAsync();
        await stock.DisposeAsync();
    }

    private static async Task<string> AnswerAsync(NpgsqlConnection session, string server, string sql)
    {
        var text = new StringBuilder();
        try
        {
            await using var command = new NpgsqlCommand(sql, session) { AllResultTypesAreUnknown = true, CommandTimeout = 0 };
            await using var reader = await command.ExecuteReaderAsync();
            do
            {
                while (await reader.ReadAsync())
                {
                    text.AppendJoin('|', Enumerable.Range(0, reader.FieldCount).Select(reader.GetValue)).Append('\n');
                }
            }
            while (await reader.NextResultAsync());
        }
        catch (NpgsqlException e)
        {
            throw new InvalidOperationException($"{sql}\n    {server}: {e.Message}", e);
        }

        return text.ToString().TrimEnd('\n');
    }
}
