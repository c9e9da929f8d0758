using System.CommandLine;
using System.Text.Json;
using Redoubt.CommandLine;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Imports;
using Redoubt.Postgres.Libpq;

namespace Redoubt.Cli.Commands.Imports;

/// <summary>The options of one command about an import or export. Each command adds those that it takes.</summary>
internal sealed class ImportOptions
{
    public ImportOptions() => Address.Validators.Add(result =>
    {
        if (result.Tokens is [var token] && !ImportSpec.IsAddress(token.Value))
        {
            result.AddError("--address takes HOST:PORT, such as db.example.com:5432.");
        }
    });

    public Option<string> Name { get; } = ClusterOptions.Name();

    public Option<string?> Dir { get; } = ClusterOptions.Dir();

    public Option<string> Output { get; } = ClusterOptions.Output();

    public Option<string?> From { get; } = SharedOptions.Source().AsRequired();

    public Option<string?> To { get; } = SharedOptions.Target().AsRequired();

    public OptionSet<string[]?> Databases { get; } = OptionSets.Databases();

    public OptionSet<string[]?> Skip { get; } = OptionSets.Skip();

    public Option<bool> Physical { get; } = SharedOptions.Physical();

    public Option<int?> Postgres { get; } = new("--postgres")
    {
        Description = "PostgreSQL major version of a new cluster: 17, 18 or 19 (default: 17, or the source's if that is newer).",
    };

    public Option<string?> Address { get; } = SharedOptions.Address().WithNote("Only a server on another machine needs it.");

    public static void PrintJson<T>(T value) => Console.WriteLine(JsonSerializer.Serialize(value, ClusterSpec.Json));

    /// <summary>The URI with its password. No process that is started from here on inherits that.</summary>
    public static string Uri(ParseResult parsed, Option<string?> option)
    {
        try
        {
            string uri = Conninfo.WithFullPaths(ConninfoArgument.Read(parsed.GetValue(option)!));
            ConninfoArgument.ClearVariables();
            return uri;
        }
        catch (FormatException e)
        {
            throw new CliException(e.Message, CliException.WrongUsage);
        }
    }

    public Command Make(string name, string does, string example, Option[] own, Func<ParseResult, CancellationToken, Task<int>> run)
    {
        var command = new Command(name, $"{does}\n\nExample: ./redoubt {example}");
        foreach (var option in own.Append(Name).Append(Dir))
        {
            command.Add(option);
        }

        command.SetAction(run);
        return command;
    }

    public ClusterPaths Paths(ParseResult parsed, bool destructive = true) => ClusterOptions.Paths(parsed, Name, Dir, destructive);

    public bool IsJson(ParseResult parsed) => parsed.GetValue(Output) == "json";

    /// <summary>A new order, as the options describe it.</summary>
    public ImportOrder Order(ParseResult parsed, ImportGoal goal)
    {
        string[]? databases = Databases.Read(parsed);
        if (databases?.Contains("") == true)
        {
            throw new CliException("--databases has an empty name; write names with commas between them.", CliException.WrongUsage);
        }

        bool isPhysical = parsed.IsGiven(Physical) && parsed.GetValue(Physical);
        return isPhysical && (databases ?? Skip.Read(parsed)) is not null
            ? throw new CliException("--physical copies all databases whole; leave --database and --skip out.", CliException.WrongUsage)
            : ImportClient.NewOrder(goal) with
            {
                Method = isPhysical ? ImportMethod.Physical : ImportMethod.Logical,
                Databases = databases,
                Skip = Skip.Read(parsed),
                ClusterAddress = parsed.IsGiven(Address) ? parsed.GetValue(Address) : null,
            };
    }
}
