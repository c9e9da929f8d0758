using Redoubt.Storage.Tests.Branches.Catalog;

namespace Redoubt.Storage.Tests;

/// <summary>A damaged frame that neither the applier nor the scrub has met.</summary>
public sealed class UnreadableFrameTests
{
    [Fact]
    public async Task One_that_is_found_while_a_position_is_looked_up_is_fetched_again()
    {
        await using var cluster = await CatalogVolume.StartAsync(3);
        ulong durable = cluster.End;
        await cluster.Volume.UntilAppliedAsync(0, durable, 0);
        cluster.IsSilent = true;
        await cluster.WriteAsync(2);
        var ledger = cluster.Volume.Server(0).Host.Segments[0].Core.Ledger;
        var at = ledger.Chain.RunsBetween(durable - 1, durable)[0].At;
        using (var file = File.OpenHandle(ledger.Log.PathOf(at.File), FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            await RandomAccess.WriteAsync(file, "damage"u8.ToArray(), at.Offset + (at.Length / 4), TestContext.Current.CancellationToken);
        }

        _ = ledger.Chain.Durable();

        await Wait.UntilAsync(
            "the frame to be stored again", () => ledger.Chain.RunsBetween(durable - 1, durable) is [var run] && run.At != at);
        Assert.Equal((durable, cluster.End), (ledger.Chain.Durable().GroupEnd, ledger.Scl));
    }
}
