using Redoubt.Control.Postgres;

namespace Redoubt.Control.Tests.Postgres;

public class ParameterWarningsTests
{
    [Theory]
    [InlineData("synchronous_standby_names", "ANY 1 (replica-0)", "")]
    [InlineData("synchronous_commit", "Remote_Apply", "off")]
    [InlineData("sync_replication_slots", "y", "false")]
    [InlineData("recovery_min_apply_delay", "1h", "0 ms")]
    [InlineData("max_wal_senders", "0x0", "10")]
    [InlineData("lc_messages", "de_DE.UTF-8", "en_US.UTF-8")]
    public void Only_a_value_that_misleads_gets_a_warning(string name, string misleading, string harmless)
    {
        var warning = Assert.Single(ParameterWarnings.Of(new Dictionary<string, string> { [name] = misleading }));
        Assert.StartsWith($"{name} = {misleading}: ", warning, StringComparison.Ordinal);
        Assert.Empty(ParameterWarnings.Of(new Dictionary<string, string> { [name] = harmless }));
    }

    [Theory]
    [InlineData("1.5 GB", 1536.0)]
    [InlineData("2048kB", 2.0)]
    [InlineData("256", 2.0)]
    [InlineData("0x100", 2.0)]
    [InlineData("0400", 2.0)]
    [InlineData("1e1MB", 10.0)]
    [InlineData("4XB", null)]
    [InlineData("", null)]
    public void A_size_is_read_as_PostgreSQL_reads_it(string value, double? mib) =>
        Assert.Equal(mib, ParameterValue.Mib(value, unitKib: 8));
}
