using Redoubt.Compute.Postgres;
using Redoubt.Control.Postgres;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests;

public class ParametersTests
{
    [Fact]
    public void What_keeps_data_safe_cannot_be_set_and_the_reason_is_given()
    {
        var user = ParametersFile.Read("fsync = off\ncommit_delay = 0\nWal_Sync_Method = open_sync\nwork_mem = '8MB'\nwal_level = minimal\n").Parameters;
        var refused = Parameters.Refused(user);
        string conf = Parameters.Portable(PgVersion.Pg17, user, [("port", "5433")]) + Parameters.Own(user, []);
        Assert.Equal(["fsync", "wal_level", "wal_sync_method"], refused.Select(r => r.Name).Order(StringComparer.Ordinal));
        Assert.All(refused, r => Assert.StartsWith($"{r.Name} is set by Redoubt: ", r.Reason, StringComparison.Ordinal));
        Assert.Contains("\nwork_mem = '8MB'\n", conf, StringComparison.Ordinal);
        Assert.DoesNotContain("fsync = 'off'", conf, StringComparison.Ordinal);
        // The last line wins in PostgreSQL.
        Assert.Equal("fsync = 'on'", Last(conf, "fsync"));
        Assert.Equal("commit_delay = '0'", Last(conf, "commit_delay"));
        Assert.Equal("port = '5433'", Last(conf, "port"));
    }

    private static string Last(string conf, string name) =>
        conf.Split('\n').Last(l => l.StartsWith(name + " ", StringComparison.OrdinalIgnoreCase));
}
