using Redoubt.Compute.Pages;
using Redoubt.Compute.Replica;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Skipping;

/// <summary>pgshim wraps the redo only of a PostgreSQL that it knows, and tells the agent.</summary>
public sealed class SkipMarksTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-marks-").FullName;

    private string MarksFile => Path.Combine(_folder, "marks");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("postgres", 17, true, "^$")]
    [InlineData("postgres", 19, false, "^pgshim: WARNING:  Record skipping is off.* list of heap and B-tree records$")]
    [InlineData("initdb", 17, false, "^$")]
    public async Task Another_version_or_another_program_leaves_the_redo_alone(string program, int major, bool skips, string message)
    {
        using var marks = NewMarks(major);
        var environment = new Dictionary<string, string>
        {
            ["LD_PRELOAD"] = await PgShim.EnsureAsync(TestContext.Current.CancellationToken),
            ["REDOUBT_SHIM_SOCKET"] = "nobody",
            ["REDOUBT_SHIM_MARKS"] = MarksFile,
        };
        var run = await Tool.RunAsync(Path.Combine(await PostgresBinaries.EnsureAsync(17), program), ["--version"], _folder, environment);
        Assert.Equal((0, skips), (run.ExitCode, marks.IsSkipping));
        Assert.Matches(message, run.Error);
    }

    [Fact]
    public void A_read_that_outlives_the_replica_fails()
    {
        var marks = NewMarks(17);
        marks.Dispose();
        Assert.Throws<PageUnavailableException>(() => marks.MarkOf(new PageKey(new RelFileLocator(1663, 5, 16384), Fork.Main, 0)));
        Assert.Equal(0UL, marks.TakeSkipped());
    }

    private SkipMarks NewMarks(int major) =>
        new(MarksFile, new OsAccount("me", 0, 0, MustChange: false), (PgVersion)major, new GroupRouter(1));
}
