using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.CommandLine.Verbs;
using static Redoubt.Docs.Tests.Commands.Programs;

namespace Redoubt.Docs.Tests.Commands;

/// <summary>The two programs have one grammar, and each reads the other's spelling.</summary>
[Collection(nameof(Programs))]
public sealed class GrammarTests
{
    [Fact]
    public void Every_list_and_status_has_json()
    {
        Assert.All([Programs.Local, Plugin], program => Assert.All(Reports(program), command => Assert.Equal(
            "json", program.Accept(Words($"{command.Path()} {Required(command)} -o json")).GetValue<string>("--output"))));

        static IEnumerable<Command> Reports(CommandProgram program) =>
            program.Walk().Where(command => command.Words() is [.., "list" or "status"] or ["history" or "diff" or "load"]);
    }

    [Fact]
    public void Every_command_takes_both_names_of_the_cluster_option()
    {
        // The name of these is a pool's.
        var named = LocalCommands.Where(command => !command.Key.StartsWith("storage-pool ", StringComparison.Ordinal))
            .SelectMany(command => command.Value.Options).Where(option => option.Name == "--name");
        Assert.All(named, option => Assert.Contains("--cluster", option.Aliases));
        foreach (var verb in Plugin.ClusterVerbs())
        {
            Assert.Equal("shop", ParsePlugin($"{verb.Path()} {Required(verb)} --name shop").GetValue<string>("--name"));
            Assert.Equal("shop", ParsePlugin($"{verb.Path()} {Required(verb)} --cluster shop").GetValue<string>("--name"));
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
    [InlineData("-n a status -o json shop", "status --name shop -n a -o json")]
    [InlineData("status shop --cluster=shop", "status --cluster shop")]
    [InlineData("logs compute", "logs --name compute")]
    [InlineData("psql -n a shop --replica -- -c x", "psql --name shop -n a --replica -- -c x")]
    [InlineData("report shop file", "report file --name shop")]
    [InlineData("branch -n a create dev", "branch create dev -n a")]
    [InlineData("import -n a cutover shop --reverse", "import cutover --name shop -n a --reverse")]
    [InlineData("snapshot", "snapshot create")]
    [InlineData("snapshot shop list", "snapshot create list --name shop")]
    [InlineData("recover shop table t --before 9", "recover table t --name shop --before 9")]
    [InlineData("undo shop 8812", "undo 8812 --name shop")]
    [InlineData("undo 8812 8813", "undo 8812 8813")]
    [InlineData("undo shop --since 1h --table t", "undo --name shop --since 1h --table t")]
    [InlineData("restore shop --snapshot a", "restore --name shop --in-place --snapshot a")]
    [InlineData("restore shop --snapshot a --as=b", "restore --name shop --snapshot a --as b")]
    [InlineData("restore --name shop --snapshot a", "restore --name shop --snapshot a")]
    public void The_plugin_reads_the_local_spelling_and_its_own(string typed, string meant) =>
        Assert.Equal(Words(meant), ParsePlugin(typed).Tokens.Select(token => token.Value));

    [Fact]
    public void A_flag_of_the_plugin_is_on_and_takes_no_word()
    {
        var parsed = ParsePlugin("branch backup --off false");
        Assert.Equal((true, "false"), (parsed.GetValue<bool>("--off"), parsed.GetValue<string>("NAME")));
    }

    [Fact]
    public void Both_spellings_of_the_databases_count()
    {
        Assert.Equal(["a,b", "c", "d"], ImportVerbs<Call>.Databases(["a,b", "c"], "c,d"));
        Assert.Empty(ImportVerbs<Call>.Databases(null, null));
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
        var refusal = Assert.Throws<CliException>(() => ParsePlugin(typed));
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

    private static string Required(Command command) => string.Join(' ', (string[])
    [
        .. command.Arguments.Where(argument => argument.Arity.MinimumNumberOfValues > 0).Select(_ => "a"),
        .. command.Options.Where(option => option.Required).Select(option => $"{option.Name} a"),
    ]);
}
