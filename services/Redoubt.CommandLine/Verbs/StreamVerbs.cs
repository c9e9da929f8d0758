using System.CommandLine;
using Redoubt.Control.Streams;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.CommandLine.Verbs;

/// <summary>The verb <c>stream</c> and its subcommands.</summary>
internal abstract class StreamVerbs<TCall> : VerbSet
    where TCall : Call
{
    private readonly Argument<string> _name = new("NAME") { Description = "Stream name, of lower-case letters, digits and '-'." };

    protected StreamVerbs()
    {
        var tables = Value<string[]>("--tables", "A,B", "Only these tables, named as in SQL (default: all of the stream's).");
        Add(Listing.Backup, "Publish every change to Kafka (CDC)", new Verb(
            "stream",
            "Manage change streams, which publish every committed change once (change data capture).",
            "status orders",
            new Verb("list", "List the streams.", "-o json", Output()).Runs<TCall>(async call => call.Print(await ListAsync(call))),
            OnOne("status", "Show a stream's state, position, lag and tables.", "orders -o json", ShowAsync),
            OnOne(
                "snapshot", "Publish the rows of a stream's tables again, after a truncate event, as for a consumer that has come late.",
                "orders --tables customers", (call, name) => SnapshotAsync(call, name, ReadTables(call, tables) ?? []), tables)));
    }

    /// <returns>Null when the option is not given.</returns>
    protected static List<SqlTableName>? ReadTables(Call call, Option<string[]> option)
    {
        try
        {
            return call.Has(option) ? [.. call.Value(option)!.SelectMany(SqlTableName.ParseList).Distinct()] : null;
        }
        catch (FormatException e)
        {
            throw CliException.Usage($"--tables {e.Message}.");
        }
    }

    protected Verb OnOne(string verb, string summary, string example, Func<TCall, string, Task<Report>> run, params Option[] options) =>
        new Verb(verb, summary, example, [_name, .. options, Output()])
            .Runs<TCall>(async call => call.Print(await run(call, call.Value(_name)!)));

    protected abstract Task<Report> ListAsync(TCall call);

    protected abstract Task<Report> ShowAsync(TCall call, string name);

    /// <summary>Requests a new snapshot of these tables. An empty list means all.</summary>
    protected abstract Task<Report> SnapshotAsync(TCall call, string name, List<SqlTableName> tables);
}
