using System.CommandLine;
using System.CommandLine.Completions;
using Redoubt.CommandLine;
using static Redoubt.Docs.Tests.Commands.Programs;

namespace Redoubt.Docs.Tests.Commands;

/// <summary>Every command, option, value and example of a release stays.</summary>
[Collection(nameof(Programs))]
public sealed class ReleasedCommandTests
{
    [Fact]
    public void Every_local_command_has_its_options_and_their_values() => Assert.All(Released("redoubt "), line =>
    {
        var command = LocalCommands[line.Split(':')[0]];
        foreach (string[] parts in Words(line.Split(':')[1]).Select(word => word.Split('=', ',')))
        {
            var symbol = command.Arguments.FirstOrDefault<Symbol>(argument => argument.Name == parts[0])
                ?? Assert.Single(command.Options, option => option.IsCalled(parts[0]));
            Assert.Empty(parts[1..].Except(symbol.GetCompletions(CompletionContext.Empty).Select(value => value.Label)));
        }
    });

    [Fact]
    public void Every_command_of_the_plugin_takes_its_options() => Assert.All(Released("kubectl redoubt "), line =>
    {
        var verbs = PluginCommands[line.Split(':')[0]].ClusterVerbs();
        Assert.All(verbs, verb => Assert.All(Words(line.Split(':')[1]).Except(["--help", "-h"]), name =>
            Assert.Single(verb.Options, option => option.IsCalled(name))));
    });

    [Fact]
    public void Every_example_is_read_as_it_is_written()
    {
        Assert.All(Released("$ redoubt "), line => Assert.Equal(Words(line), ParseLocal(line).Tokens.Select(token => token.Value)));
        Assert.All(Released("$ kubectl redoubt "), line => Assert.Empty(Words(line).Except(ParsePlugin(line).Tokens.Select(t => t.Value))));
    }

    private static List<string> Released(string prefix)
    {
        var lines = Directory.GetFiles(Repository.PathOf("tests/releases"), "commands-*.txt").SelectMany(File.ReadLines)
            .Where(line => line.StartsWith(prefix, StringComparison.Ordinal)).Select(line => line[prefix.Length..]).ToList();
        Assert.NotEmpty(lines);
        return lines;
    }
}
