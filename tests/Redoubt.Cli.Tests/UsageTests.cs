using System.CommandLine;
using System.Text.Json.Nodes;
using Redoubt.Cli.Shell;
using Redoubt.Local.Clusters;
using Redoubt.Tools.Commands;

namespace Redoubt.Cli.Tests;

/// <summary>Help, exit status and the one clear sentence of every wrong call.</summary>
[Full]
public sealed class UsageTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("redoubt-cli-").FullName;

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Theory]
    [InlineData("")]
    [InlineData("up")]
    [InlineData("down")]
    [InlineData("status")]
    [InlineData("psql")]
    [InlineData("bindir")]
    [InlineData("drill")]
    [InlineData("drill kill")]
    [InlineData("drill slow")]
    [InlineData("test")]
    [InlineData("verify cluster")]
    [InlineData("verify redo")]
    [InlineData("bench")]
    [InlineData("bench commit")]
    [InlineData("bench traffic")]
    [InlineData("bench recovery")]
    [InlineData("bench load")]
    [InlineData("bench redo")]
    [InlineData("bench snapshot")]
    [InlineData("snapshot")]
    [InlineData("snapshot create")]
    [InlineData("snapshot list")]
    [InlineData("snapshot delete")]
    [InlineData("snapshot restore")]
    [InlineData("restore")]
    [InlineData("promote")]
    [InlineData("archive status")]
    [InlineData("archive check")]
    [InlineData("bench archive")]
    [InlineData("bench cold")]
    public void Every_command_has_help_with_an_example(string command)
    {
        using StringWriter output = new(), error = new();
        int status = CommandTree.Parse([.. command.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--help"], ToolCommands.Create)
            .Invoke(new InvocationConfiguration { Output = output, Error = error });
        Assert.Equal((0, ""), (status, error.ToString()));
        Assert.Contains("Example: ./redoubt " + command, output.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("drill kill")]
    public async Task Help_is_status_0_and_goes_to_standard_output(string command)
    {
        var run = await CommandLine.RunAsync(_home, [.. command.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--help"]);
        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Contains("Example: ./redoubt " + command, run.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("nonsense", "nonsense")]
    [InlineData("up --copies 5", "6 (writes need 4), 3 (writes need 2) or 1")]
    [InlineData("up --postgres 16", "17, 18 or 19")]
    [InlineData("bindir --postgres 16", "17, 18 or 19")]
    [InlineData("up --port 99999", "1 to 65535")]
    [InlineData("up --port abc", "'abc' for option '--port'; see ./redoubt up --help")]
    [InlineData("up --groups 0", "1 to 64")]
    [InlineData("up --name Not/Good", "lower-case letters")]
    [InlineData("up -f /nowhere/cluster.yaml", "'/nowhere/cluster.yaml' cannot be read")]
    [InlineData("drill", "Write one of kill, stop")]
    [InlineData("drill slow storage-0", "--ms")]
    [InlineData("drill slow storage-0 --ms -1", "0 to 60000")]
    [InlineData("drill flap storage-0 --ms 5", "20 to 60000")]
    [InlineData("drill corrupt storage-0 --bytes 0", "1 to 1048576")]
    [InlineData("status -o xml", "xml")]
    [InlineData("bench commit --seconds 0", "1 to 3600")]
    [InlineData("bench commit --scale 0", "--scale takes 1 to 100000")]
    [InlineData("bench commit --clients 1,x", "--clients takes numbers from 1 to 150 with commas between them, such as 1,4,16,64")]
    [InlineData("bench commit --zone-delay 1", "--zone-delay takes a round trip from 100us to 100ms with its unit")]
    [InlineData("bench load --zone-delay 1min", "--zone-delay takes a round trip from 100us to 100ms")]
    [InlineData("bench replica --zone-delay 5us", "--zone-delay takes a round trip from 100us to 100ms")]
    [InlineData("bench commit --zone-delay 0.5ms --copies 1", "use --zone-delay with --copies 3 or 6")]
    [InlineData("bench commit --part hot", "checkpoint")]
    [InlineData("bench load --rounds 0", "--rounds takes 1 to 100")]
    [InlineData("bench failover --rounds 0", "--rounds takes 1 to 100")]
    [InlineData("bench failover --part disk", "switchover")]
    [InlineData("bench commit --page-shards 2", "needs --page-copies 3")]
    [InlineData("bench load --against-wal-compression gzip", "zstd")]
    [InlineData("bench layout --page-shards 4", "--page-shards takes numbers from 1 to 2")]
    [InlineData("bench layout --disk-mb 10", "--disk-mb takes 400 to 65536")]
    [InlineData("bench load --mb 0", "--mb takes 1 to 65536")]
    [InlineData("bench orders --warehouses 0", "--warehouses takes 1 to 160")]
    [InlineData("bench orders --buffers-percent 91", "--buffers-percent takes numbers from 1 to 90")]
    [InlineData("bench reads --buffers-percent 10,20,30", "one share for both sides, or two")]
    [InlineData("bench cold --mb 0", "--mb takes 1 to 65536")]
    [InlineData("bench cold --part hot", "random")]
    [InlineData("bench cold --part scan --seconds 3", "leave out --seconds")]
    [InlineData("bench replica --part new --rate 1000,2000", "give one --scale and one --rate")]
    [InlineData("bench pages --mb 0", "--mb takes 1 to 65536")]
    [InlineData("bench load --copies 4", "has no safe quorum")]
    [InlineData("bench repair --mb 1 --copies 1", "--copies 3 or 6")]
    [InlineData("bench recovery --mb 64,0", "--mb takes numbers from 1 to 65536 with commas between them, such as 64,256,1024,4096")]
    [InlineData("bench recovery --scale 20 --log 0", "--log takes 1 to 65536")]
    [InlineData("bench recovery --log 64 --mb 64", "--log and --mb both choose the amounts of WAL; give one")]
    [InlineData("snapshot restore one", "Option '--as' is required")]
    [InlineData("snapshot restore one --as Not/Good", "lower-case letters")]
    [InlineData("replica add --as-of someday", "'someday' is not a valid time")]
    [InlineData("replica add --as-of 2999-01-01", "is in the future")]
    [InlineData("restore", "Name the new cluster with --as, or restore an existing one with --in-place")]
    [InlineData("restore --as made --in-place --from file:///nowhere", "not both")]
    [InlineData("restore --as made", "Name the archive with --from")]
    [InlineData("restore --as Not/Good --from file:///nowhere", "lower-case letters")]
    [InlineData("restore --as made --from nowhere", "'nowhere' is not an archive URL; write s3://bucket/prefix, azure://account/")]
    [InlineData("restore --as made --from s3://", "'s3://' is not an archive URL")]
    [InlineData("restore --as made --from file://host/folder", "is not an archive URL")]
    [InlineData("restore --as made --from s3://bucket?endpoint=nowhere", "the endpoint 'nowhere' is not a URL")]
    [InlineData("restore --as made --from file:///nowhere --archive-key /nowhere/key", "/nowhere/key")]
    [InlineData("restore --as made --from file:///nowhere --port 0", "1 to 65535")]
    [InlineData("restore --as made --from file:///nowhere --to-lsn 5", "--to-lsn 5 is not an LSN; write one such as 0/1A2B3C4")]
    [InlineData("restore --as made --from file:///nowhere --to-time 01.12.2026", "--to-time '01.12.2026' is ambiguous")]
    [InlineData("restore --as made --from file:///nowhere --to-time 2999-01-01", "which is in the future")]
    [InlineData("restore --as made --from file:///nowhere --to-lsn 0/1 --to-time 2020-01-01", "choose one")]
    [InlineData("restore --as made --from file:///nowhere --follow --to-lsn 0/1", "--follow applies all that is archived")]
    [InlineData("restore --in-place --to-lsn 0/1", "There is no cluster in")]
    [InlineData("archive status", "name the archive with --to URL")]
    [InlineData("archive check --to nowhere", "is not an archive URL")]
    [InlineData("archive check --archive nowhere", "is not an archive URL")]
    [InlineData("restore --as made --archive file:///nowhere --archive-key /tmp", "/tmp is a folder")]
    [InlineData("up --archive-retention 90min", "use whole hours")]
    [InlineData("snapshot restore  --as made", "NAME is empty")]
    [InlineData("bench commit --seconds abc", "'abc' for option '--seconds'")]
    [InlineData("up --archive nowhere", "--archive: 'nowhere' is not an archive URL")]
    [InlineData("up --archive-retention soon", "write one such as 35d, 12h")]
    public async Task Wrong_usage_is_status_2_and_one_sentence(string arguments, string says)
    {
        var run = await CommandLine.RunAsync(_home, arguments.Split(' '));
        Assert.Equal((2, ""), (run.ExitCode, run.Output));
        Assert.Single(run.Error.TrimEnd().Split('\n'));
        Assert.Contains(says, run.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.EnumerateFileSystemEntries(_home));
    }

    [Fact]
    public async Task A_folder_that_cannot_be_made_is_status_1_and_one_sentence()
    {
        string file = Path.Combine(_home, "file");
        await File.WriteAllTextAsync(file, "");
        var run = await CommandLine.RunAsync(_home, ["up", "--dir", file, "--detach"]);
        Assert.Equal((1, ""), (run.ExitCode, run.Output));
        Assert.Single(run.Error.TrimEnd().Split('\n'));
        Assert.Contains($"The folder {file} cannot be created", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("status")]
    [InlineData("psql")]
    [InlineData("drill kill compute")]
    [InlineData("verify cluster")]
    [InlineData("snapshot create")]
    [InlineData("snapshot list")]
    [InlineData("snapshot delete one")]
    [InlineData("snapshot restore one --as made")]
    [InlineData("promote")]
    [InlineData("wake")]
    public async Task A_cluster_that_does_not_exist_is_status_1_and_says_how_to_make_one(string command)
    {
        var run = await CommandLine.RunAsync(_home, command.Split(' '));
        Assert.Equal((1, ""), (run.ExitCode, run.Output));
        Assert.Contains("./redoubt up", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("status -o json", 1, "NotFound", "There is no cluster in", "make one with ./redoubt up")]
    [InlineData("branch list --output=json --name stopped", 1, "NotRunning", "is not running", "./redoubt up --name stopped")]
    [InlineData("history -ojson", 1, "NotFound", "There is no cluster in", "make one with ./redoubt up")]
    [InlineData("branch craete dev -o json", 2, "WrongUsage", "did you mean create?", "see ./redoubt branch --help")]
    public async Task A_failure_under_o_json_is_one_document(string line, int exitCode, string code, string message, string advice)
    {
        string folder = Directory.CreateDirectory(Path.Combine(_home, "stopped")).FullName;
        new ClusterSpec { Name = "stopped", Volume = Guid.NewGuid() }.Save(Path.Combine(folder, "cluster.json"));

        var run = await CommandLine.RunAsync(_home, line.Split(' '));

        var error = Assert.Single(JsonNode.Parse(run.Output)!.AsObject(), member => member.Key == "error").Value!;
        Assert.Equal((exitCode, code), (run.ExitCode, (string?)error["code"]));
        Assert.Contains(message, (string?)error["message"], StringComparison.Ordinal);
        Assert.EndsWith(advice, (string?)error["advice"], StringComparison.Ordinal);
        Assert.Equal($"{error["message"]}; {error["advice"]}\n", run.Error);
    }

    [Fact]
    public void A_report_keeps_its_members_beside_the_error()
    {
        var failure = new CliException("Source and target differ", "start again.") { Report = """{"differences": ["orders"]}""" };
        var document = JsonNode.Parse(Redoubt.CommandLine.Failure.Json(failure, text => text))!;
        Assert.Equal(("orders", "Failed"), ((string?)document["differences"]![0], (string?)document["error"]!["code"]));
    }

    [Fact]
    public async Task Down_is_idempotent() => Assert.Equal(0, (await CommandLine.RunAsync(_home, "down", "--destroy")).ExitCode);

    [Fact]
    public async Task Down_destroy_leaves_a_folder_alone_that_is_no_cluster()
    {
        string folder = Directory.CreateDirectory(Path.Combine(_home, "precious")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "file"), "keep me");
        var run = await CommandLine.RunAsync(_home, "down", "--destroy", "--dir", folder);
        Assert.Equal(1, run.ExitCode);
        Assert.True(File.Exists(Path.Combine(folder, "file")));
    }

    [Fact]
    public async Task A_damaged_cluster_file_is_named()
    {
        string folder = Directory.CreateDirectory(Path.Combine(_home, "demo")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "cluster.json"), "{ \"name\": ");
        var run = await CommandLine.RunAsync(_home, "up");
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("cluster.json is damaged", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_is_fixed_when_a_cluster_is_made_is_refused_later()
    {
        string folder = Directory.CreateDirectory(Path.Combine(_home, "demo")).FullName;
        new ClusterSpec { Name = "demo", Volume = Guid.NewGuid(), Copies = 3 }.Save(Path.Combine(folder, "cluster.json"));
        foreach (string[] change in new[] { new[] { "--copies", "6" }, ["--groups", "2"], ["--postgres", "18"] })
        {
            var run = await CommandLine.RunAsync(_home, ["up", .. change]);
            Assert.Equal(2, run.ExitCode);
            Assert.Contains("cannot change to " + change[1], run.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_folder_without_PostgreSQL_is_named()
    {
        var run = await CommandLine.RunAsync(_home, new Dictionary<string, string> { ["REDOUBT_PG_BIN"] = _home, ["REDOUBT_PG_BIN_17"] = "" }, "up");
        Assert.Equal(1, run.ExitCode);
        Assert.Contains($"{_home} holds no postgres", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_version_of_PostgreSQL_than_the_wanted_one_is_named()
    {
        string program = Path.Combine(_home, "postgres");
        await File.WriteAllTextAsync(program, "#!/bin/sh\necho 'postgres (PostgreSQL) 16.3'\n");
        File.SetUnixFileMode(program, (UnixFileMode)0b111_101_101);
        var run = await CommandLine.RunAsync(_home, new Dictionary<string, string> { ["REDOUBT_PG_BIN"] = _home, ["REDOUBT_PG_BIN_17"] = "" }, "up");
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("holds PostgreSQL 16, but 17 is wanted", run.Error, StringComparison.Ordinal);
    }
}
