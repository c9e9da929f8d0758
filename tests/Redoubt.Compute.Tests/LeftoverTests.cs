using Redoubt.Compute.Cache;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

/// <summary>When a replica has to give up files that the primary has removed without WAL.</summary>
public sealed class LeftoverTests
{
    [Theory]
    [InlineData(Fork.Main, Fork.Main)]
    [InlineData(Fork.Main, Fork.Init)]
    [InlineData(Fork.Init, Fork.Main)]
    [InlineData(Fork.Init, Fork.Init)]
    public void A_second_creation_meets_one_and_a_record_that_is_sent_again_does_not(Fork earlier, Fork later)
    {
        var facts = new LogFacts(ControlState.Blank(PgVersion.Pg17), []);
        var first = Creation(earlier, 0x1000100);
        Assert.False(facts.MeetsLeftover(first));

        facts.Follow(PgVersion.Pg17, first);

        Assert.False(facts.MeetsLeftover(first));
        Assert.True(facts.MeetsLeftover(Creation(later, first.End.Value)));
    }

    /// <summary><c>XLOG_SMGR_CREATE</c>.</summary>
    private static WalRecord Creation(Fork fork, ulong at)
    {
        byte[] data = [.. new uint[] { 1663, 5, 30_000, (uint)fork }.SelectMany(BitConverter.GetBytes)];
        byte[] bytes = [.. new byte[WalRecord.HeaderLength], 0xFF, (byte)data.Length, .. data];
        (bytes[0], bytes[16], bytes[17]) = ((byte)bytes.Length, 0x10, RmgrId.Storage);
        return new WalRecord(new Lsn(at), new Lsn(at + WalAddress.Align8((ulong)bytes.Length)), bytes);
    }
}
