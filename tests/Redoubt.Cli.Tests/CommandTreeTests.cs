using System.CommandLine;
using System.Text.RegularExpressions;
using Redoubt.Cli.Shell;
using Redoubt.CommandLine;
using Redoubt.Tools.Commands;

namespace Redoubt.Cli.Tests;

/// <summary>What holds for every command and every option, also for those that are added later.</summary>
[Full]
public sealed partial class CommandTreeTests : IDisposable
{
    /// <summary>Some of the bad values are good ones for these, and would start clusters or builds: they are only parsed.</summary>
    private static readonly string[] LongRunning = ["up", "storage-pool up", "kind", "test", "pack", "simulate", "bench", "verify redo"];

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-tree-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Help_names_the_program_has_an_example_and_gives_a_default_once()
    {
        foreach (var words in CommandTree.Create(ToolCommands.Create).Walk().Select(command => command.Words()))
        {
            using var output = new StringWriter();
            var parsed = CommandTree.Parse([.. words, "--help"], ToolCommands.Create);
            Assert.Equal(0, parsed.Invoke(new InvocationConfiguration { Output = output }));
            string help = output.ToString();
            Assert.Contains(string.Join(' ', ["Usage: ./redoubt", .. words]), help, StringComparison.Ordinal);
            Assert.Contains(string.Join(' ', ["Example: ./redoubt", .. words]), help, StringComparison.Ordinal);
            Assert.DoesNotMatch(TwoDefaults(), help);
        }
    }

    [Fact]
    public async Task No_value_of_any_option_or_argument_ends_in_an_unforeseen_exception()
    {
        string file = Path.Combine(_folder, "file");
        await File.WriteAllBytesAsync(file, [0xff, 0xfe, 0x00, 0x7b]);
        string[] values =
        [
            "", " ", "a\n", "-1", "0", "99999999999999999999", "[/]{0}'\"\\%00\ud83d", new('x', 300), new('9', 100_000), "@" + file,
            file, file + "/below", _folder, "/dev/zero", "file://" + file, $"file://{_folder}/%00", "FFFFFFFF/FFFFFFFF",
        ];
        var unguarded = new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null };
        var unforeseen = new List<string>();
        var commands = CommandTree.Create(ToolCommands.Create).Walk().Where(command => command.Subcommands.Count == 0);
        foreach (var command in commands)
        {
            string[] words = command.Words();
            bool runs = !LongRunning.Any(name => $"{string.Join(' ', words)} ".StartsWith(name + ' ', StringComparison.Ordinal));
            Symbol[] symbols = [.. command.Arguments, .. command.Options.Where(option => option.Arity.MinimumNumberOfValues > 0)];
            foreach (var (symbol, value) in symbols.SelectMany(symbol => values.Select(value => (symbol, value))))
            {
                string[] arguments = [.. words, .. symbols.SelectMany(s => Written(s, s == symbol ? value : Usual(s)))];
                using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
                var thrown = await Record.ExceptionAsync(async () =>
                {
                    var parsed = CommandTree.Parse(arguments, ToolCommands.Create);
                    _ = runs ? await parsed.InvokeAsync(unguarded, deadline.Token) : 0;
                });
                Assert.False(deadline.IsCancellationRequested, $"{string.Join(' ', words)} did not end; is it {nameof(LongRunning)}?");
                if (thrown is not null && CliException.Foreseen(thrown) is null)
                {
                    unforeseen.Add($"{string.Join(' ', words)} {symbol.Name} {value[..Math.Min(value.Length, 40)]}: {thrown}");
                }
            }
        }

        Assert.True(unforeseen.Count == 0, string.Join('\n', unforeseen));
    }

    [Fact]
    public void An_unforeseen_exception_is_one_sentence_and_its_trace_is_in_a_file()
    {
        var failure = Failure.Of(Assert.Throws<InvalidOperationException>(() => Array.Empty<int>().Max()));
        Assert.Equal((1, FailureCode.Internal), (failure.ExitCode, failure.Code));
        string trace = Assert.Single(Failure.Sentence(failure).Split('\n')).Split("the trace in ")[1];
        Assert.Contains(nameof(CommandTreeTests), File.ReadAllText(trace), StringComparison.Ordinal);
        File.Delete(trace);
    }

    private static string[] Written(Symbol symbol, string? value) => value is null ? [] : symbol is Option ? [symbol.Name, value] : [value];

    [GeneratedRegex(@"default:.*default:")]
    private static partial Regex TwoDefaults();

    /// <summary>What lets a command get as far as the value under test, and keeps it inside the test's folder.</summary>
    private string? Usual(Symbol symbol) => symbol.Name switch
    {
        "--dir" or "--as-dir" => Path.Combine(_folder, "none"),
        "--from" => $"file://{_folder}",
        "--as" or "NAME" => "made",
        "--ms" => "100",
        "TARGET" => "compute",
        "FAULT" => "none",
        _ => null,
    };
}
