using Redoubt.Gateway.Startup;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Parsing;

public sealed class StartupPacketTests
{
    [Theory]
    [InlineData("-c redoubt.branch=dev", "dev", "")]
    [InlineData("-credoubt.branch=dev  -c a=b", "dev", "-c a=b")]
    [InlineData(@"-c a=x\ y\\ --REDOUBT.branch=d\ev -e", "dev", @"-c a=x\ y\\ -e")]
    [InlineData("-ec\tredoubt.branch=a=b", "a=b", "-e")]
    [InlineData("-c app.branch=dev -c report.branch=dev", null, "-c app.branch=dev -c report.branch=dev")]
    [InlineData("-- -c redoubt.branch=dev", null, "-- -c redoubt.branch=dev")]
    [InlineData(" -c  Redoubt.session-moves=off -c", null, " -c  Redoubt.session-moves=off -c")]
    public void Branch_is_removed_from_options_and_the_rest_stays(string options, string? branch, string rest)
    {
        List<string> branches = [];
        Assert.Equal(rest, BranchOption.Remove(options, branches, []));
        Assert.Equal(branch, branches.SingleOrDefault());
    }

    [Theory]
    [InlineData("22023", "options", "-c redoubt.branch=a", "redoubt.branch", "b")]
    [InlineData("22023", "options", "-c redoubt.branch")]
    [InlineData("22023", "options", "-c redoubt.branch=")]
    [InlineData("22023", "options", "-c redoubt.branch=a", "options", "-c redoubt.branch=b")]
    [InlineData("22023", "options", "-c redoubt.brnach=dev")]
    [InlineData("22023", "options", "-c redoubt.db=dev")]
    [InlineData("22023", "options", "-c redoubt.session_id=10000000")]
    [InlineData("22023", "options", "-c REDUOBT.barnch=dev")]
    [InlineData("22023", "options", "--redoubt-branch=dev")]
    [InlineData("22023", "options", "-redoubt.branch=dev")]
    [InlineData("22023", "options", "-C redoubt.branch=dev")]
    [InlineData("22023", "options", "-D --redoubt.branch=dev")]
    [InlineData("22023", "options", "-c branch.redoubt=dev")]
    [InlineData("22023", "options", @"-c a=\ -credoubt.branch=dev")]
    [InlineData("22023", "options", "-c search_path=app,redoubt.branch=dev")]
    [InlineData("22023", "application_name", "shop?options=-c redoubt.branch=dev")]
    [InlineData("22023", "application_name", "a%20-c%20redoubt.branch%3Ddev")]
    [InlineData("22023", "redout.branch", "dev")]
    [InlineData("22023", "_pq_.redoubt.branch", "dev")]
    [InlineData("22023", "replication", "o")]
    [InlineData("28000", "user", "")]
    [InlineData("08P01", "name")]
    public void Invalid_packet_is_refused(string sqlState, params string[] parameters) =>
        Assert.Equal(sqlState, Assert.Throws<RefusedException>(() => Parse(RawClient.Startup("app", 0, parameters))).SqlState);

    [Fact]
    public void Branch_counts_in_options_that_later_ones_replace() =>
        Assert.Equal("dev", Parse(RawClient.Startup("app", 0, "options", "-c redoubt.branch=dev", "options", "-c a=b")).Branch);

    [Fact]
    public void PostgreSQL_gets_only_the_values_that_the_gateway_has_judged()
    {
        var packet = Parse(RawClient.Startup("first", 0, "replication", "database", "user", "last", "replication", "off", "a", "b"));
        Assert.Equal(("last", ReplicationMode.None), (packet.User, packet.Replication));
        Assert.Equal(RawClient.Startup("last", RequestCodes.Protocol30, "a", "b"), packet.ForBackend);
    }

    [Fact]
    public void Damaged_packet_is_refused_or_forwarded_with_the_same_meaning()
    {
        var fuzzer = new Fuzzer();
        byte[] sample = RawClient.Startup(
            "app", 0, "options", @"-c a=b\ c -ec redoubt.branch=dev --redoubt.branch=dev -S 1", "replication", "database", "_pq_.x", "1");
        int accepted = 0;
        for (int i = 0; i < Fuzzer.Rounds; i++)
        {
            StartupPacket packet;
            try
            {
                packet = StartupPacket.Parse(RequestCodes.Protocol30, fuzzer.Mutate(sample.AsSpan(8)));
            }
            catch (RefusedException)
            {
                continue;
            }

            accepted++;
            var again = Parse(packet.ForBackend);
            Assert.Equal((packet.User, packet.Database, packet.Replication), (again.User, again.Database, again.Replication));
            Assert.Null(again.Branch);
            Assert.Equal(packet.ForBackend, again.ForBackend);
        }

        Assert.InRange(accepted, Fuzzer.Rounds / 20, Fuzzer.Rounds - 1);
    }

    private static StartupPacket Parse(byte[] packet) => StartupPacket.Parse(RequestCodes.Protocol30, packet.AsSpan(8));
}
