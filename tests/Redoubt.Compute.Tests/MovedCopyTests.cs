using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Tests;

/// <summary>A primary finds a copy that is no longer at the address that the primary knows.</summary>
[Full]
public sealed class MovedCopyTests
{
    [Fact]
    public async Task A_primary_finds_a_copy_at_an_address_that_the_others_hear_after_its_greeting()
    {
        const string Up = "storage-0 group 0: the WAL stream is up";
        await using var volume = await RealVolume.StartAsync(VolumeShape.ForCopies(3));
        RealAgent agent;
        await using (var oldAddress = new Link(volume.Ports[0]))
        {
            var segments = volume.Ports.Select((port, i) => $"storage-{i}=https://127.0.0.1:{(i == 0 ? oldAddress.Port : port)}");
            agent = await volume.StartAgentAsync(
                "compute", new Dictionary<string, string> { ["REDOUBT_SEGMENTS"] = string.Join(',', segments) });
            await agent.WhenLoggedAsync(Up);
        }

        int heard = agent.Log.Length;
        var state = await volume.WhenStorageAsync(1, 0, "a configuration", s => s.Configuration is not null);
        var located = state.Configuration.WithAddresses(member => $"https://127.0.0.1:{volume.Ports[(int)member.Copy]}");
        using var channel = volume.Channel(1);
        await new SegmentService.SegmentServiceClient(channel).ConfigureAsync(
            new ConfigureRequest { Volume = volume.Id, Configuration = located }, cancellationToken: Wait.Token());
        await Wait.UntilAsync(
            "a stream to the new address", () => agent.Log[heard..].Contains(Up, StringComparison.Ordinal), patience: Wait.Patience / 3);

        // The moved copy is a part of the only write quorum that is left.
        await volume.StopStorageAsync(2, cleanly: false);
        await agent.ExecuteAsync("CREATE TABLE t AS SELECT 1 AS i");
    }
}
