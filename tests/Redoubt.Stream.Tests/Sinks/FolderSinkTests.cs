using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Redoubt.Control.Streams;
using Redoubt.Streaming.Sinks;
using Redoubt.Wal;

namespace Redoubt.Streaming.Tests.Sinks;

public sealed class FolderSinkTests : IDisposable
{
    private static readonly Guid Id = new("00000000-0000-0000-0000-000000000040");
    private readonly string _root = Directory.CreateTempSubdirectory("redoubt-sink").FullName;

    public static TheoryData<string, bool> Damages => new MatrixTheoryData<string, bool>(
        ["file deleted", "file shortened", "file replaced", "state deleted", "state damaged", "state older"], [false, true]);

    private string Folder => Path.Combine(_root, "new", "it's a folder");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Values_are_lines_and_tombstones_are_left_out()
    {
        await Sink().OnceAsync("n=1", ("a", "k", "{\"é\":1}"), ("b", null, "2"), ("a", "k", null), ("a", "k", "3"), ("c", "k", null));

        Assert.Equal("{\"é\":1}\n3\n", Text("a.jsonl"));
        Assert.Equal("2\n", Text("b.jsonl"));
        Assert.Equal([".redoubt-lock", ".redoubt-state", "a.jsonl", "b.jsonl", "committed.json"], Names());
        Assert.Equal(new Dictionary<string, long> { ["a.jsonl"] = 11, ["b.jsonl"] = 2 }, Committed());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Crash_at_any_step_leaves_all_of_a_commit_or_none(bool isFirstCommit)
    {
        string before = isFirstCommit ? "" : "0\n";
        string big = new('x', 1 << 20);
        var outcomes = new HashSet<bool>();
        for (int crashAt = 1, steps = 1; crashAt <= steps; crashAt++)
        {
            Directory.Delete(_root, recursive: true);
            if (!isFirstCommit)
            {
                await Sink().OnceAsync("n=0", ("old", null, "0"));
            }

            steps = 0;
            bool isDurable = false;
            var crashing = Sink(step =>
            {
                isDurable |= step == FolderStep.StateDurable;
                if (++steps == crashAt)
                {
                    throw new OperationCanceledException("The process dies here.");
                }
            });
            var commit = crashing.OnceAsync("n=1", ("old", null, big), ("b", null, "1"), ("c", null, "2"));
            if (await Record.ExceptionAsync(() => commit) is { } e)
            {
                Assert.IsType<OperationCanceledException>(e);
                steps++;
            }

            Assert.True(isDurable || Committed().Values.Sum() == before.Length, "Consumers were told of uncommitted lines.");
            Assert.Equal(isDurable ? "n=1" : isFirstCommit ? "" : "n=0", await Sink().OnceAsync());
            var expected = new Dictionary<string, string> { ["old.jsonl"] = before + (isDurable ? big + "\n" : "") };
            (expected["b.jsonl"], expected["c.jsonl"]) = isDurable ? ("1\n", "2\n") : ("", "");
            var present = expected.Where(f => f.Value.Length > 0).ToDictionary();
            var files = Names().Where(n => !n.StartsWith(".redoubt-", StringComparison.Ordinal) && n != "committed.json");
            Assert.Equal(present, files.ToDictionary(n => n, Text));
            Assert.Equal(present.ToDictionary(f => f.Key, f => (long)f.Value.Length), Committed());
            outcomes.Add(isDurable);
        }

        Assert.Equal(2, outcomes.Count);
    }

    [Fact]
    public async Task Torn_append_to_the_state_undoes_its_commit()
    {
        await Sink().OnceAsync("n=1", ("a", null, "1"));
        string told = Text("committed.json");
        await Sink().OnceAsync("n=2", ("a", null, "2"));
        string state = Text(".redoubt-state");
        int first = state.IndexOf('\n', StringComparison.Ordinal) + 1;

        foreach (string torn in new[] { state[..(first + 1)], state[..^1], state[..first] + new string('\0', 20) + state[(first + 20)..] })
        {
            Write(".redoubt-state", torn);
            Write("committed.json", told);
            Write("a.jsonl", "1\n2\n");
            Assert.Equal("n=1", await Sink().OnceAsync("n=3", ("a", null, "3")));
            Assert.Equal("n=3", await Sink().OnceAsync());
            Assert.Equal("1\n3\n", Text("a.jsonl"));
        }
    }

    [Theory]
    [MemberData(nameof(Damages))]
    public async Task Lost_lines_or_state_stop_the_stream_and_nothing_is_cut(string damage, bool whileRunning)
    {
        await using var sink = Sink();
        await sink.OpenAsync();
        await sink.CommitAsync("n=1", ("a", null, "1"), ("quiet", null, "11"));
        string older = Text(".redoubt-state");
        await sink.CommitAsync("n=2", ("a", null, "2"));
        if (!whileRunning)
        {
            await sink.DisposeAsync();
        }

        string name = damage.StartsWith("file", StringComparison.Ordinal) ? "quiet.jsonl" : ".redoubt-state";
        string? content = damage switch
        {
            "file shortened" => "1",
            "file replaced" => "somebody else's lines\n",
            "state damaged" => Text(name).Replace("quiet", "quite", StringComparison.Ordinal),
            "state older" => older,
            _ => null,
        };
        File.Delete(Path.Combine(Folder, name));
        if (content is not null)
        {
            Write(name, content);
        }

        await (whileRunning ? sink.CommitAsync("") : Sink().OnceAsync()).FailsAsync(StreamReasons.PositionLost, name);
        Assert.Equal("1\n2\n", Text("a.jsonl"));
        Assert.Equal(content, File.Exists(Path.Combine(Folder, name)) ? Text(name) : null);
    }

    [Fact]
    public async Task Deleted_folder_is_noticed_by_the_next_commit()
    {
        await using var sink = Sink();
        await sink.OpenAsync();
        await sink.CommitAsync("n=1", ("a", null, "1"));
        Directory.Delete(Folder, recursive: true);

        await sink.CommitAsync("n=2").FailsAsync(StreamReasons.PositionLost, "deleted");
        await Assert.ThrowsAsync<InvalidOperationException>(() => sink.CommitAsync("n=2"));
    }

    [Fact]
    public async Task Files_of_others_are_never_touched()
    {
        Directory.CreateDirectory(Folder);
        Write("theirs.jsonl", "x\n");
        Write("empty.jsonl", "");
        await Sink().OnceAsync("n=1", ("a", null, "1"));

        await Sink().OnceAsync("n=2", ("a", null, "2"), ("theirs", null, "2")).FailsAsync(StreamReasons.DestinationRefused, "theirs.jsonl");
        await Sink().OnceAsync("n=2", ("empty", null, "2")).FailsAsync(StreamReasons.DestinationRefused, "empty.jsonl");
        await Sink().OnceAsync("n=2", ("../out", null, "2")).FailsAsync(StreamReasons.DestinationRefused, "no topic name");
        Assert.Equal("n=1", await Sink().OnceAsync());
        Assert.Equal(("1\n", "x\n", ""), (Text("a.jsonl"), Text("theirs.jsonl"), Text("empty.jsonl")));

        // One that appears during the commit that makes its name ours.
        var racing = Sink(step => Write(step == FolderStep.LinesDurable ? "late.jsonl" : "other", "y\n"));
        await racing.OnceAsync("n=2", ("late", null, "2")).FailsAsync(StreamReasons.DestinationRefused, "late.jsonl");
        await Sink().OnceAsync().FailsAsync(StreamReasons.DestinationRefused, "late.jsonl");
        File.Move(Path.Combine(Folder, "late.jsonl"), Path.Combine(Folder, "moved"));
        Assert.Equal("n=2", await Sink().OnceAsync());
        Assert.Equal(("2\n", "y\n"), (Text("late.jsonl"), Text("moved")));
    }

    [Fact]
    [Full]
    public async Task Full_or_read_only_disk_waits_and_loses_nothing()
    {
        static bool Run(string program, params string[] arguments)
        {
            using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
            process.WaitForExit();
            return process.ExitCode == 0;
        }

        Assert.SkipUnless(
            Run("mount", "-t", "tmpfs", "-o", "size=256k,huge=never", "redoubt-test", _root), "This user cannot mount a tmpfs.");
        try
        {
            string big = new('x', 300_000);
            await Sink().OnceAsync("n=1", ("a", null, "1"));
            await Sink().OnceAsync("n=2", ("a", null, big)).FailsAsync(StreamReasons.DestinationUnavailable, "No space left");
            await Sink().OnceAsync("n=2", ("b", null, big)).FailsAsync(StreamReasons.DestinationUnavailable, "No space left");
            Assert.Equal("n=1", await Sink().OnceAsync());
            Assert.True(Run("mount", "-o", "remount,ro", _root));
            await Sink().OnceAsync().FailsAsync(StreamReasons.DestinationUnavailable, "Read-only");

            Assert.True(Run("mount", "-o", "remount,rw,size=4m", _root));
            Assert.Equal("n=1", await Sink().OnceAsync("n=2", ("a", null, big), ("b", null, big)));
            Assert.Equal(($"1\n{big}\n", $"{big}\n"), (Text("a.jsonl"), Text("b.jsonl")));
        }
        finally
        {
            Run("umount", "--lazy", _root);
        }
    }

    [Fact]
    [Full]
    public async Task Many_topics_with_the_longest_names_cost_a_commit_one_short_line()
    {
        var topics = Enumerable.Range(0, 1200).Select(i => $"{i}".PadLeft(249, 't')).ToList();
        await Sink().OnceAsync("n=1", topics.Select(topic => (topic, (string?)null, (string?)"1")));
        await Sink().OnceAsync("n=2", (topics[7], null, "2"));

        Assert.InRange(Text(".redoubt-state").Split('\n')[1].Length, 249, 400);
        Assert.All(topics, topic => Assert.Equal(topic == topics[7] ? "1\n2\n" : "1\n", Text(topic + ".jsonl")));
    }

    [Fact]
    public async Task State_file_does_not_grow_without_bound()
    {
        string value = new('v', 100_000);
        await using (var sink = Sink())
        {
            await sink.OpenAsync();
            await sink.CommitAsync("kept=1");
            for (int i = 0; i < 40; i++)
            {
                await sink.CommitAsync($"n={value}{i}");
            }
        }

        Assert.InRange(Text(".redoubt-state").Length, value.Length, 20 * value.Length);
        Assert.Equal($"kept=1 n={value}39", await Sink().OnceAsync());
    }

    [Fact]
    public async Task Folder_of_format_1_opens_wherever_it_is_copied_and_a_later_format_is_refused()
    {
        const string Fixture = """
            6619ec1f {"format":1,"stream":"00000000-0000-0000-0000-000000000040","files":{},"state":{"position":"MA==","tables":"dA=="}}
            0b67be37 {"files":{"p.public.t":[9,2945513209]},"state":{"position":"MQ==","gone":"MQ=="}}
            b0861dfc {"files":{"p.public.t":[18,3822150321]},"state":{"position":"Mg==","gone":""}}

            """;
        Directory.CreateDirectory(Folder);
        Write(".redoubt-state", Fixture);
        Write("p.public.t.jsonl", "{\"id\":1}\n{\"id\":2}\n{\"id\":");

        Assert.Equal("position=2 tables=t", await Sink().OnceAsync());
        Assert.Equal("{\"id\":1}\n{\"id\":2}\n", Text("p.public.t.jsonl"));

        const string Later = """{"format":2}""";
        Write(".redoubt-state", $"{Crc32C.Compute(Encoding.UTF8.GetBytes(Later)):x8} {Later}\n");
        await Sink().OnceAsync().FailsAsync(StreamReasons.DestinationRefused, "format 2");
    }

    private FolderSink Sink(Action<FolderStep>? reached = null) => new(Folder, Id, NullLogger.Instance, reached);

    private string Text(string name) => File.ReadAllText(Path.Combine(Folder, name));

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(Folder, name), text);

    private List<string> Names() =>
        [.. Directory.GetFileSystemEntries(Folder).Select(p => Path.GetFileName(p)).Order(StringComparer.Ordinal)];

    private Dictionary<string, long> Committed() =>
        Names().Contains("committed.json") ? JsonSerializer.Deserialize<Dictionary<string, long>>(Text("committed.json"))! : [];
}
