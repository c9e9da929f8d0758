using System.CommandLine.Parsing;
using Redoubt.Control.History;
using Redoubt.History.Servers;
using static Redoubt.Docs.Tests.Commands.Programs;

namespace Redoubt.Docs.Tests.Commands;

/// <summary>The plugin reads what the history commands advise. <c>AdviceTests</c> runs the same words on a cluster.</summary>
[Collection(nameof(Programs))]
public sealed class RemedyTests
{
    [Theory]
    [InlineData(null)]
    [InlineData("dev")]
    public void The_plugin_takes_every_remedy(string? branch)
    {
        var request = new HistoryRequest(HistoryVerb.Recover)
        {
            Command = HistoryPod.Command,
            ClusterArguments = "--cluster shop -n sales",
            Branch = branch,
        };
        HistoryRequest[] points = [request with { Xid = 8812 }, request with { From = new() { Lsn = 99 }, Database = "app" }];
        var remedies = points.SelectMany(point => Enum.GetValues<RecoveryScope>()
            .SelectMany(scope => new[] { Remedy.Recover(point, scope, ["a"], replace: true), Remedy.Copy(point, scope, "a", 99) })
            .Append(Remedy.Branch(point, 99)));

        Assert.All(remedies, remedy =>
        {
            var parsed = ParsePlugin(remedy.Command[(HistoryPod.Command.Length + 1)..]);
            var words = parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(result => result.Tokens).Select(t => t.Value);
            Assert.Empty(parsed.Errors);
            Assert.DoesNotContain(words, word => word.StartsWith('-'));
            Assert.Equal("shop", parsed.GetValue<string>("--name"));
            Assert.DoesNotContain("dev", words);
            Assert.Equal(branch is not null, parsed.Tokens.Any(token => token.Value == "dev"));
        });
    }
}
