using Redoubt.Control.Environments;
using Redoubt.Protocol;

namespace Redoubt.Control.Tests;

public sealed class EnvironmentTests
{
    [Fact]
    public void Volume_variables_keep_their_order()
    {
        var volume = new VolumeEnvironment
        {
            Volume = "v",
            Shape = VolumeShape.ForCopies(6, 2),
            PgVersion = 17,
            Endpoints = ["http://a", "http://b"],
            Tls = false,
        };
        Assert.Equal(
            "VOLUME=v COPIES=6 WRITE_QUORUM=4 READ_QUORUM=3 GROUPS=2 PG_VERSION=17 SEGMENTS=storage-0=http://a,storage-1=http://b TLS=off",
            Text(volume.ToVariables()));
    }

    [Fact]
    public void Null_leaves_a_variable_unset_and_empty_sets_it()
    {
        var storage = new StorageEnvironment { Index = 1, Zone = "b", DataDir = "/d", Listen = "h:1", HttpListen = "h:2", Archive = "" };
        Assert.Equal("NAME=storage-1 INDEX=1 ZONE=b DATA_DIR=/d LISTEN=h:1 HTTP_LISTEN=h:2 ARCHIVE=", Text(storage.ToVariables()));
    }

    private static string Text(IEnumerable<KeyValuePair<string, string>> variables) =>
        string.Join(' ', variables.Select(v => $"{v.Key["REDOUBT_".Length..]}={v.Value}"));
}
