using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Kubectl;
using Redoubt.Kubectl.CommandLine;
using Redoubt.Local;
using static Redoubt.Docs.Tests.Commands.Programs;

namespace Redoubt.Docs.Tests.Commands;

/// <summary>The two programs have one grammar, and each reads the other's spelling.</summary>
[Collection(nameof(Programs))]
public sealed class GrammarTests
{
    /// <summary>Released with a different meaning or default in each program.</summary>
    private static readonly string[] Different = ["bench", "psql --replica", "import start --postgres"];

    [Fact]
    public void What_both_programs_have_is_described_alike()
    {
        Assert.All(PluginCommands.Keys.Intersect(LocalCommands.Keys).Except(Different), name =>
        {
            var (local, (verb, action)) = (LocalCommands[name == "recover" ? "recover table" : name], PluginCommands[name]);
            Assert.Equal(SharedVerbs.Summary(name), Help.Summary(verb, action));
            Assert.StartsWith(SharedVerbs.Summary(name), LocalCommands[name].Description, StringComparison.Ordinal);
            foreach (var option in Help.OptionsOf(verb, action).Where(option => !Different.Contains($"{name} {option.Name}")))
            {
                Assert.All(
                    local.Options.Where(other => other.IsCalled(option.Name)),
                    other => Assert.Equal(FirstSentence(other.Description!), FirstSentence(verb.Describe(option))));
            }
        });

        static string FirstSentence(string text) => text.Split(". ")[0].TrimEnd('.');
    }

    [Fact]
    public void Every_list_and_status_has_json()
    {
        Assert.All(Reports(LocalCommands.Keys), name => Assert.Equal(
            "json", ParseLocal($"{name} {(LocalCommands[name].Arguments.Count > 0 ? "a" : "")} -o json").GetValue<string>("--output")));
        Assert.All(Reports(PluginCommands.Keys), name =>
            Assert.Equal("json", ParsePlugin($"{name} -o json").Parsed.GetValue<string>("--output")));

        static IEnumerable<string> Reports(IEnumerable<string> names) =>
            names.Where(name => name.Split(' ') is [.., "list" or "status"] or ["history" or "diff" or "load"]);
    }

    [Fact]
    public void Every_command_takes_both_names_of_the_cluster_option()
    {
        // The name of these is a pool's.
        var named = LocalCommands.Where(command => !command.Key.StartsWith("storage-pool ", StringComparison.Ordinal))
            .SelectMany(command => command.Value.Options).Where(option => option.Name == "--name");
        Assert.All(named, option => Assert.Contains("--cluster", option.Aliases));
        foreach (var (name, _) in PluginCommands.Where(command => command.Value is { Action: not null } or { Verb.Actions: [] }))
        {
            Assert.Equal("shop", ParsePlugin($"{name} --name shop").Parsed.GetValue(Options.Cluster));
            Assert.Equal("shop", ParsePlugin($"{name} --cluster shop").Parsed.GetValue(Options.Cluster));
        }
    }

    [Theory]
    [InlineData("status other", "status --name other")]
    [InlineData("status -o json shop", "status -o json --name shop")]
    [InlineData("status shop --cluster=shop", "status --cluster shop")]
    [InlineData("import cutover shop --reverse", "import cutover --name shop --reverse")]
    [InlineData("undo shop 8812 --apply", "undo --name shop 8812 --apply")]
    [InlineData("undo 8812 8813", "undo 8812 8813")]
    [InlineData("recover shop schema s --before 9", "recover schema --name shop s --before 9")]
    [InlineData("recover shop table t --before 9", "recover table --name shop t --before 9")]
    [InlineData("snapshot shop first", "snapshot create --name shop first")]
    [InlineData("snapshot shop", "snapshot create --name shop")]
    [InlineData("restore shop --snapshot=first --as b", "snapshot restore --name shop first --as b")]
    [InlineData("logs shop -f", "logs --name shop -f")]
    [InlineData("logs compute", "logs compute")]
    [InlineData("snapshot list", "snapshot list")]
    [InlineData("snapshot create shop", "snapshot create shop")]
    [InlineData("recover table table --before 9", "recover table table --before 9")]
    [InlineData("psql shop --csv", "psql shop --csv")]
    public void The_local_program_reads_the_spelling_of_the_plugin_and_keeps_its_own(string typed, string meant) =>
        Assert.Equal(Words(meant), ParseLocal(typed).Tokens.Select(token => token.Value));

    [Theory]
    [InlineData("branch update dev --backup off -n a", "branch backup dev --off -n a")]
    [InlineData("branch update --backup=on dev", "branch backup dev")]
    [InlineData("import start --database a --database b", "import start --database a --database b")]
    public void The_plugin_reads_the_local_spelling(string typed, string meant) =>
        Assert.Equal(Words(meant), ParsePlugin(typed).Parsed.Tokens.Select(token => token.Value));

    [Fact]
    public void A_flag_of_the_plugin_is_on_and_takes_no_word()
    {
        var (parsed, _, words) = ParsePlugin("undo --apply false 8812");
        Assert.Equal((true, false), (parsed.GetValue<bool>("--apply"), parsed.GetValue<bool>("--skip-conflicts")));
        Assert.Equal(["false", "8812"], words);
    }

    [Theory]
    [InlineData("--database a,b --databases c,d --database c", "a,b c d")]
    [InlineData("", null)]
    public void Both_spellings_of_the_databases_count(string line, string? names)
    {
        var (options, command) = (OptionSets.Databases(), new Command("start"));
        options.All.ToList().ForEach(command.Add);
        Assert.Equal(names?.Split(' '), options.Read(command.Parse(line)));
    }

    [Theory]
    [InlineData("stauts", "did you mean status?")]
    [InlineData("stauts --help", "did you mean status?")]
    [InlineData("brnach list", "did you mean branch?")]
    [InlineData("branch craete dev", "did you mean create?")]
    [InlineData("branch rm dev", "did you mean delete?")]
    [InlineData("branch create --expirs 7d dev", "did you mean --expires?")]
    [InlineData("logs --folow", "did you mean --follow?")]
    [InlineData("status --ouptut=json", "did you mean --output?")]
    [InlineData("status -o xml", "'json'")]
    [InlineData("postgresql://u:secret@127.0.0.1/db", "no command postgresql://…")]
    public void Both_programs_suggest_what_was_meant(string typed, string said)
    {
        The_local_program_refuses_what_is_ambiguous(typed, said);
        var refusal = Assert.Throws<PluginException>(() => ParsePlugin(typed));
        Assert.Contains(said, refusal.Message, StringComparison.Ordinal);
        Assert.Equal((2, 1), (refusal.ExitCode, refusal.Message.Split('\n').Length));
    }

    [Theory]
    [InlineData("down shop --name other --destroy", "different clusters")]
    [InlineData("down shop other --destroy", "'other'")]
    [InlineData("down --destroy no", "'no'")]
    [InlineData("up help", "'help'")]
    [InlineData("up detach", "'detach'")]
    [InlineData("up 18", "'18'")]
    [InlineData("import start --from x --database a b", "'b'")]
    [InlineData("undo 8812 --aply", "'--aply'")]
    [InlineData("replica add shop", "'shop'")]
    [InlineData("snapshot shop list", "a command or a snapshot's name")]
    [InlineData("snapshot lsit", "did you mean list?")]
    [InlineData("restore shop --snapshot a --in-place", "write --as NEW")]
    public void The_local_program_refuses_what_is_ambiguous(string typed, string said)
    {
        var refusal = Assert.Throws<CliException>(() => ParseLocal(typed));
        Assert.Contains(said, refusal.Message, StringComparison.Ordinal);
        Assert.Equal((2, 1), (refusal.ExitCode, refusal.Message.Split('\n').Length));
    }
}
