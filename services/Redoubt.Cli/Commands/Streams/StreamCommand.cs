using System.CommandLine;
using System.Text.Json;
using Redoubt.CommandLine;
using Redoubt.Control.Streams;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Streams;
using Redoubt.Processes;

namespace Redoubt.Cli.Commands.Streams;

/// <summary><c>./redoubt stream</c>.</summary>
internal static class StreamCommand
{
    public static Command Create() => new(
        "stream",
        $"{SharedVerbs.Summary("stream")}\n\n"
            + "Example: ./redoubt stream create orders --to kafka://localhost:9092/shop")
    {
        Make(), List(), Status(), Update(), Resnapshot(), Delete(),
    };

    private static Command Make()
    {
        var to = new Option<string?>("--to")
        {
            Description = "kafka://HOST:PORT[,HOST:PORT]/PREFIX or file:///FOLDER (default: DIR/events/NAME).",
        };
        var database = new Option<string?>("--database") { Description = "Database (default: the application's, else postgres)." };
        var tables = Tables(" (default: all tables, also those created later).");
        var schema = new Option<bool>("--include-schema")
        {
            Description = "Put the Kafka Connect schema into every key and value. Without it, Kafka Connect needs schemas.enable=false. "
                + "It cannot change later.",
        };
        var decimals = new Option<string?>("--decimal-handling")
        {
            Description = "How numeric and money values are written. It cannot change later (default: precise, which is base64).",
        };
        decimals.AcceptOnlyFromAmong([.. DecimalHandlings.All]);
        var (truncates, viaRoot) = (SkipTruncates(), ViaRoot());
        var kafka = new KafkaOptions();
        return OnOne(
            "create",
            "Create a stream. It publishes the existing rows, then every change. The first one may restart PostgreSQL once.",
            "orders --to kafka://localhost:9092/shop --tables orders,order_items",
            [to, database, tables, schema, decimals, truncates, viaRoot, .. kafka.All],
            async (parsed, paths, name, say, cancellation) =>
            {
                var stream = new StreamDefinition
                {
                    Name = name,
                    Id = Guid.NewGuid(),
                    Database = parsed.GetValue(database) ?? paths.TryLoad()?.AppDatabase ?? "postgres",
                    TopicPrefix = name,
                    IncludeSchema = parsed.GetValue(schema),
                    DecimalHandling = DecimalHandlings.Stored(parsed.GetValue(decimals)),
                    SkipTruncates = IsOn(parsed, truncates) == true,
                    PublishViaPartitionRoot = IsOn(parsed, viaRoot) == true,
                };
                stream = parsed.GetValue(to) is { } url ? StreamDestination.Apply(url, stream)
                    : stream with { Folder = Path.Combine(paths.Events, name) };
                var change = kafka.Read(parsed) with { Tables = ReadTables(parsed, tables) };
                _ = change.ApplyTo(stream, new Dictionary<string, string>()); // wrong usage is reported without a running cluster too
                var made = await StreamClient.CreateAsync(paths, stream, cancellation, change, say);
                string format = $"\nEvents are {EventFormatText.Of(stream.IncludeSchema, stream.DecimalHandling, stream.SkipTruncates)}.";
                return (made, $"Created stream {name}: {Scope(made)} to {made.Destination}{format}{Snapshot(made, paths)}");
            });
    }

    private static Command Update()
    {
        var tables = Tables(". They replace the stream's tables.");
        var all = new Option<bool>("--all-tables") { Description = "Stream all tables, also those created later." };
        var brokers = new Option<string?>("--brokers") { Description = "Addresses of the same Kafka cluster: HOST:PORT[,HOST:PORT]." };
        var kafka = new KafkaOptions();
        var (truncates, viaRoot) = (SkipTruncates(), ViaRoot());
        Option[] options = [tables, all, truncates, viaRoot, brokers, .. kafka.All];
        foreach (var option in options)
        {
            option.Description = option.Description!.Split(" (default: ")[0].TrimEnd('.') + ".";
        }

        return OnOne(
            "update",
            "Change a stream's tables, brokers, credentials or limits. An added table gets a snapshot of its own.",
            "orders --tables orders,order_items,customers",
            options,
            async (parsed, paths, name, say, cancellation) =>
            {
                if (parsed.GetValue(all) && parsed.IsGiven(tables))
                {
                    throw Wrong("--tables and --all-tables contradict each other; choose one.");
                }

                var change = kafka.Read(parsed) with
                {
                    Tables = parsed.GetValue(all) ? [] : ReadTables(parsed, tables),
                    Brokers = parsed.GetValue(brokers)?.Split(','),
                    SkipTruncates = IsOn(parsed, truncates),
                    PublishViaPartitionRoot = IsOn(parsed, viaRoot),
                };
                if (change == new StreamChange())
                {
                    throw Wrong("Nothing is to be changed; give --tables, --all-tables, or another option that --help lists.");
                }

                if (change.Brokers?.Select(StreamRules.BrokerProblem).FirstOrDefault(p => p is not null) is { } problem)
                {
                    throw Wrong($"{problem}.");
                }

                var changed = await StreamClient.UpdateAsync(paths, name, change, say, cancellation);
                return (changed, $"Updated stream {name}: {Scope(changed)} to {changed.Destination}{Snapshot(changed, paths)}");
            });
    }

    private static Command Resnapshot()
    {
        var tables = SharedOptions.SnapshotTables<string[]>();
        return OnOne(
            "snapshot",
            SharedVerbs.Summary("stream snapshot"),
            "orders --tables customers",
            [tables],
            async (parsed, paths, name, say, cancellation) =>
            {
                var change = new StreamChange { SnapshotRequests = SnapshotRequest.For(ReadTables(parsed, tables) ?? []) };
                var changed = await StreamClient.UpdateAsync(paths, name, change, say, cancellation);
                return (changed, $"Stream {name} has begun a new snapshot to {changed.Destination}{Snapshot(changed, paths)}");
            });
    }

    private static Command Status() => OnOne(
        "status",
        SharedVerbs.Summary("stream status"),
        "orders -o json",
        [],
        async (_, paths, name, _, cancellation) =>
        {
            var stream = await FindAsync(paths, name, cancellation);
            return (stream, StreamText.Details(stream));
        });

    private static Command Delete() => OnOne(
        "delete",
        "Delete a stream, with its replication slot and its publication. The events stay in the destination.",
        "orders",
        [],
        async (_, paths, name, say, cancellation) =>
        {
            var stream = await FindAsync(paths, name, cancellation);
            await StreamClient.DeleteAsync(paths, name, cancellation, say);
            var dropped = new StreamListing { Name = name, State = StreamStates.Dropped, AllTables = stream.AllTables };
            return (
                dropped with { Database = stream.Database, Destination = stream.Destination },
                stream.Destination is null ? $"Deleted stream {name}."
                    : $"Deleted stream {name}, with its replication slot and its publication. Its events stay in {stream.Destination}");
        });

    private static Command List()
    {
        var (name, dir, output) = (ClusterOptions.Name(), ClusterOptions.Dir(), ClusterOptions.Output());
        var command = new Command("list", $"{SharedVerbs.Summary("stream list")}\n\nExample: ./redoubt stream list -o json")
        {
            name, dir, output,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var paths = ClusterOptions.Paths(parsed, name, dir);
            var streams = await StreamClient.ListAsync(paths, cancellation);
            if (parsed.GetValue(output) == "json")
            {
                Console.WriteLine(JsonSerializer.Serialize(streams, ClusterSpec.Json));
            }
            else if (streams.Count == 0)
            {
                string cluster = StreamClient.RequireCluster(paths).Name;
                Console.WriteLine($"{cluster} has no stream; make one with ./redoubt stream create NAME {paths.Options(cluster)}");
            }
            else
            {
                StreamText.PrintTable(streams);
            }
        });
        return command;
    }

    /// <summary>A command about one stream, which prints a text, or the stream as JSON with its progress on standard error.</summary>
    private static Command OnOne(
        string verb,
        string does,
        string example,
        Option[] options,
        Func<ParseResult, ClusterPaths, string, Action<string>, CancellationToken, Task<(StreamListing Stream, string Text)>> run)
    {
        var stream = new Argument<string>("NAME") { Description = "Stream name, of lower-case letters, digits and '-'." };
        var (name, dir, output) = (ClusterOptions.Name(), ClusterOptions.Dir(), ClusterOptions.Output());
        var command = new Command(verb, $"{does}\n\nExample: ./redoubt stream {verb} {example}") { stream };
        Array.ForEach([.. options, name, dir, output], command.Add);
        command.SetAction(async (parsed, cancellation) =>
        {
            string named = parsed.GetValue(stream)!;
            if (StreamRules.NameProblem(named) is { } problem)
            {
                throw Wrong($"{problem}.");
            }

            bool json = parsed.GetValue(output) == "json";
            var paths = ClusterOptions.Paths(parsed, name, dir, destructive: verb is "update" or "snapshot" or "delete");
            var (shown, text) = await run(parsed, paths, named, (json ? Console.Error : Console.Out).WriteLine, cancellation);
            Console.WriteLine(json ? JsonSerializer.Serialize(shown, ClusterSpec.Json) : text);
            if (verb == "create")
            {
                StreamText.PrintWarnings([shown], Console.Error);
            }
        });
        return command;
    }

    private static async Task<StreamListing> FindAsync(ClusterPaths paths, string name, CancellationToken cancellation) =>
        (await StreamClient.ListAsync(paths, cancellation)).FirstOrDefault(stream => stream.Name == name)
        ?? throw StreamClient.NoSuchStream(paths, StreamClient.RequireCluster(paths).Name, name);

    private static Option<string[]> Tables(string ending) => new("--tables")
    {
        Description = $"Tables, with commas between them, named as in SQL; without a schema, in public{ending}",
        Arity = ArgumentArity.OneOrMore,
    };

    private static Option<string?> SkipTruncates() => Switch(
        "--skip-truncates", "Publish no truncate events. Consumers then keep the rows that a TRUNCATE or a new snapshot has removed.");

    private static Option<string?> ViaRoot() => Switch(
        "--publish-via-partition-root", "Publish the partitions of a partitioned table to that table's topic, not each to its own.");

    private static Option<string?> Switch(string name, string does)
    {
        var option = new Option<string?>(name)
        {
            Description = $"{does} Alone it means on (default: off).",
            Arity = ArgumentArity.ZeroOrOne,
        };
        option.AcceptOnlyFromAmong("on", "off");
        return option;
    }

    private static bool? IsOn(ParseResult parsed, Option<string?> option) =>
        parsed.IsGiven(option) ? parsed.GetValue(option) != "off" : null;

    private static List<string>? ReadTables(ParseResult parsed, Option<string[]> option)
    {
        try
        {
            return !parsed.IsGiven(option) ? null
                : [.. parsed.GetValue(option)!.SelectMany(SqlTableName.ParseList).Distinct().Select(table => table.ToString())];
        }
        catch (FormatException e)
        {
            throw Wrong($"--tables {e.Message}.");
        }
    }

    private static string Scope(StreamListing stream) => (stream.AllTables ? "all tables" : Plural.Of(stream.Tables.Count, "table"))
        + $" of the database {Control.Values.UserText.Quote(stream.Database!)}";

    private static string Snapshot(StreamListing stream, ClusterPaths paths) =>
        stream.Tables.Any(table => table.State == StreamStates.Snapshotting) && paths.TryLoad() is { } cluster
            ? $"\nThe existing rows are published first; see ./redoubt stream status {stream.Name} {paths.Options(cluster.Name)}"
            : "";

    private static CliException Wrong(string sentence) => new(sentence, CliException.WrongUsage);
}
