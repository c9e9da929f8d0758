using Redoubt.Cli.Commands;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;

namespace Redoubt.Cli.Tests;

/// <summary>What <c>up</c> prints while a cluster starts.</summary>
public sealed class StartProgressTests
{
    [Fact]
    public void Each_step_takes_one_line_however_often_its_details_change() => Assert.Equal(
        ["opening the volume", "waiting for storage", "starting postgres"],
        Lines(
            isSeeding: false, (0, "too early to be worth a line"), (2, "opening the volume"), (3, "waiting for storage: 0 of 6"),
            (4, "waiting for storage: 3 of 6"), (5, "opening the volume"), (6, "starting postgres"), (7, "starting postgres")));

    [Fact]
    public void What_storage_says_is_not_repeated_with_each_copy_that_comes_up() => Assert.Equal(
        ["storage-0: restoring"],
        Lines(isSeeding: true, (2, "waiting for storage: 0"), (9, "waiting for storage: 3")));

    [Fact]
    public void A_long_wait_for_storage_says_once_what_is_missing() => Assert.Equal(
        ["waiting for storage", "  after 20 s: waiting for storage: group 0: 3 of 6"],
        Lines(
            isSeeding: false, (2, "waiting for storage: group 0: 0 of 6"), (22, "waiting for storage: group 0: 3 of 6"),
            (50, "waiting for storage: group 0: 2 of 6")));

    [Fact]
    public void A_restore_shows_its_figures_every_five_seconds() =>
        Assert.Equal(["10 %", "70 %"], Lines(isSeeding: true, (2, "10 %"), (4, "40 %"), (7, "70 %")));

    private static List<string> Lines(bool isSeeding, params (int Second, string Message)[] statuses)
    {
        var progress = new StartProgress();
        return [.. statuses.Select(at => progress.Next(Status(at.Message), TimeSpan.FromSeconds(at.Second))).OfType<string>()];

        ClusterStatus Status(string message) => new()
        {
            Name = "a",
            Phase = ClusterPhases.Starting,
            Message = message,
            Processes =
            [
                Member("compute", ProcessRoles.Primary) with { Message = message, AwaitsQuorum = message.Contains("waiting") },
                Member("storage-0", ProcessRoles.Storage) with
                {
                    Message = isSeeding ? "restoring" : null,
                    Seeding = isSeeding ? new SeedingReport(10, 1, 10, 1, null) : null,
                },
            ],
        };
    }

    private static ClusterStatus.Member Member(string name, string role) =>
        new() { Name = name, Role = role, State = ProcessStates.Starting, DataDir = "" };
}
