using Redoubt.Compute.Configuration;
using Redoubt.Control.Peers;
using Redoubt.Local.Toolchain;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Failover;

/// <summary>Which of two peers takes writes, whatever each has heard and forgotten.</summary>
public sealed class TermStateTests
{
    private static readonly string[] Volumes = ["east", "west"];
    private static readonly TermRecord Paired = new(1, "east", ["west"]);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Handovers_never_give_two_writers_and_forced_promotions_end_with_one(bool forces)
    {
        foreach (var random in Enumerable.Range(0, 500).Select(seed => new Random(seed)))
        {
            List<TermRecord> written = [Paired];
            TermState[] sides = [Start(0, null), Start(1, null)];
            for (ulong step = 1; step <= 60; step++)
            {
                int index = random.Next(2);
                var (side, other) = (sides[index], sides[1 - index]);
                switch (random.Next(5))
                {
                    case 0 when !side.IsStandby:
                        written.Add(side.Handover(Volumes[1 - index], new Lsn(step), copy: null));
                        side.Store(written[^1]);
                        break;
                    case 1 when side.IsStandby && forces:
                        written.Add(side.Takeover(new Lsn(step)));
                        side.Store(written[^1]);
                        break;
                    case 2:
                        Follow(side, other);
                        break;
                    case 3:
                        side.Hear(written[random.Next(written.Count)]);
                        break;
                    case 4:
                        sides[index] = Start(index, side.Stored);
                        break;
                }

                Assert.True(forces || sides.Any(each => each.IsStandby));
            }

            sides[0].Hear(sides[1].Newest);
            sides[1].Hear(sides[0].Newest);
            Follow(sides[0], sides[1]);
            Follow(sides[1], sides[0]);
            Assert.Single(sides, side => !side.IsStandby);
        }
    }

    [Fact]
    public void A_successor_waits_for_the_record_in_its_own_wal_and_a_clone_ignores_it()
    {
        var (west, clone) = (Start(1, null), new TermState("clone", file: null));
        var handover = Start(0, null).Handover("west", new Lsn(1), copy: null);
        west.Hear(handover);
        Assert.True(west.IsStandby);

        west.Store(handover);
        clone.Store(handover);
        Assert.Equal((true, false, false), (west.IsSuccessor, clone.IsSuccessor, clone.IsStandby));
    }

    [Fact]
    public void A_takeover_names_a_third_volume_that_writes_and_the_point_where_it_diverged()
    {
        var (east, west) = (Start(0, null), Start(1, Start(0, null).Handover("third", new Lsn(1), copy: null)));
        var forced = west.Takeover(new Lsn(5));
        Assert.Equal(("third", true), (west.OtherSuccessor, forced.Demotes("third")));
        east.Hear(forced);
        Assert.Equal(forced.Lsn, east.Takeover(new Lsn(9)).Lsn);
    }

    [Fact]
    public void Format_1_opens_and_a_later_one_is_refused()
    {
        string folder = Path.Combine(RepositoryLayout.Root, "tests", "releases", "peer-format-1");
        byte[] stored = File.ReadAllBytes(Path.Combine(folder, "term.json"));
        var record = TermRecord.Parse(stored);

        Assert.Equal(stored, record.Encode());
        Assert.True(record.Is(PeerJson.TryParse(File.ReadAllBytes(Path.Combine(folder, "peer.json")), PeerJson.Default.PeerNote)!.Record));
        Assert.Throws<InvalidOperationException>(() => TermRecord.Parse((record with { Format = 2 }).Encode()));
    }

    /// <summary>With the peer file of the pair's first day.</summary>
    private static TermState Start(int index, TermRecord? stored)
    {
        var side = new TermState(Volumes[index], file: null);
        side.Hear(index == 1 ? Paired : null);
        side.Store(stored);
        return side;
    }

    private static void Follow(TermState side, TermState other) =>
        side.Store(side.IsStandby && other.Stored?.Term > (side.Stored?.Term ?? 0) ? other.Stored : side.Stored);
}
