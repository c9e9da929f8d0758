using Redoubt.Archive;

namespace Redoubt.Storage.Tests.Archiving;

public sealed class ArchiveAuditTests
{
    /// <param name="objects">What is lost: <c>KIND GROUP LSN</c>, with commas between.</param>
    /// <param name="from">Where the window begins; 0: there is none.</param>
    /// <param name="to">Where it ends.</param>
    /// <param name="problem">Part of what is said; null: nothing is.</param>
    [Theory]
    [InlineData("", 1000, 4000, null)]
    [InlineData("log 1 1500", 2000, 4000, null)]
    [InlineData("log 1 3000", 1000, 3000, "lacks the WAL of group 1")]
    [InlineData("pages 0 1000,pages 1 2000", 3000, 4000, null)]
    [InlineData("pages 1 2000", 1000, 4000, null)]
    [InlineData("pages 1 3000", 1000, 4000, "1 object(s) of group 1")]
    [InlineData("pages 1 3000,log 0 2500", 1000, 2500, "1 object(s) of group 1")]
    [InlineData("base 1 1000", 2000, 4000, null)]
    [InlineData("pages 0 1000,pages 1 2000,pages 0 3000", 0, 0, "1 object(s) of group 0")]
    public async Task The_window_leaves_out_what_is_lost_or_cold(string objects, int from, int to, string? problem)
    {
        foreach (bool isCold in (bool[])[false, true])
        {
            using var store = await ListedArchive.CreateAsync();
            foreach (string name in objects.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(NameOf))
            {
                if (isCold)
                {
                    store.Cold.Add(name);
                }
                else
                {
                    await store.Archive.DeleteAsync(name, default);
                }
            }

            var audit = await new ArchiveAudit(store.Archive).RunAsync(null, 0, default);
            Assert.Equal((from, to), ((int)(audit.Window?.From ?? 0), (int)(audit.Window?.To ?? 0)));
            Assert.Equal(problem is null, audit.Problem is null);
            Assert.Contains(problem ?? "", audit.Problem ?? "", StringComparison.Ordinal);
            if (audit.Window is { IsOpen: true })
            {
                // A restore does not begin with a base backup that the audit has rejected.
                ulong expected = problem is null ? 3000UL : 2000;
                Assert.Equal(expected, (await new RestorePlanner(store.Archive).EndAsync(default)).Base.At);
            }
        }
    }

    [Fact]
    public async Task Pieces_that_a_merged_one_replaces_are_not_lost()
    {
        using var store = await ListedArchive.CreateAsync();
        await store.Archive.PutLogAsync(new LogObject(0, 3000, 4000, 4000, 0), new byte[8], default);
        await store.Archive.DeleteAsync(ListedArchive.Piece(0, 3000).Name, default);
        Assert.True((await new ArchiveAudit(store.Archive).RunAsync(0, 4000, default)).IsHealthy);
    }

    private static string NameOf(string described)
    {
        string[] words = described.Split(' ');
        var (group, at) = (words[1][0] - '0', ulong.Parse(words[2], System.Globalization.CultureInfo.InvariantCulture));
        return words[0] switch
        {
            "log" => ListedArchive.Piece(group, at).Name,
            "base" => BaseManifest.NameOf(at, group),
            _ => VolumeArchive.PartFolder(group) + words[2],
        };
    }
}
