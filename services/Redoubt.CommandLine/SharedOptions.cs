using System.CommandLine;
using Redoubt.Control.Values;
using Redoubt.Protocol;

namespace Redoubt.CommandLine;

/// <summary>The options that several verbs share, and factories for others. Each call creates a new option.</summary>
internal static class SharedOptions
{
    /// <summary>Placeholder of a point in a cluster's history.</summary>
    public const string Point = "TIME|LSN|SNAPSHOT";

    public static Option<T> Cluster<T>() => Value<T>("--name", "NAME", "Cluster name.", "--cluster");

    /// <summary><c>-o</c> with the formats table and json, and any further ones.</summary>
    public static Option<string> Output(params string[] more)
    {
        string[] formats = ["table", "json", .. more];
        var option = Value<string>("--output", string.Join('|', formats), "Output format.", "-o");
        option.DefaultValueFactory = _ => "table";
        return option.AcceptOnlyFromAmong(formats);
    }

    public static Option<string?> Branch() => Text("--branch", "BRANCH", "Use this branch instead of the cluster.");

    public static Option<string?> NewCluster() => Text("--as", "NEW", "Name of the new cluster.");

    public static string RequireBranchName(string name)
    {
        if (!BranchName.IsValid(name))
        {
            throw CliException.Usage($"{UserText.Quote(name)} is not a valid branch name", $"{BranchName.Rule}.");
        }

        return name;
    }

    public static Option<bool> Flag(string name, string description, params string[] aliases) =>
        new(name, aliases) { Description = description };

    public static Option<string?> Text(string name, string placeholder, string description) =>
        Value<string?>(name, placeholder, description);

    public static Option<T> Value<T>(string name, string placeholder, string description, params string[] aliases) =>
        new(name, aliases) { Description = description, HelpName = placeholder };

    /// <summary>Appends a sentence to an option's description, for a fact that holds in only one of the two programs.</summary>
    public static Option<T> WithNote<T>(this Option<T> option, string sentence)
    {
        option.Description += $" {sentence}";
        return option;
    }

    public static Option<T> AsRequired<T>(this Option<T> option)
    {
        option.Required = true;
        return option;
    }
}
