using Redoubt.Postgres;

namespace Redoubt.Control.Tests.Postgres;

/// <summary>A method is chosen only for a PostgreSQL that is built with it.</summary>
public sealed class WalCompressionTests : IDisposable
{
    private readonly string _bin = Directory.CreateTempSubdirectory("redoubt-bin-").FullName;

    [Theory]
    [InlineData(0)]
    [InlineData(65_530)]
    [InlineData(400_000)]
    public void A_build_has_the_methods_whose_functions_it_names(int offset)
    {
        File.WriteAllBytes(Path.Combine(_bin, "postgres"), [.. new byte[offset], .. "\0LZ4_compress_default\0"u8]);
        Assert.Equal("lz4", WalCompressors.OrOff("lz4", _bin));
        Assert.Equal("off", WalCompressors.OrOff("zstd", _bin));
    }

    [Fact]
    public void A_build_without_lz4_and_an_unreadable_one_get_no_compression_instead()
    {
        Assert.Equal("off", WalCompressors.OrOff("lz4", _bin));
        File.WriteAllText(Path.Combine(_bin, "postgres"), "\0compression method lz4 not supported\0LZ4 is not supported by this build\0");
        Assert.Equal("off", WalCompressors.OrOff("lz4", _bin));
        Assert.Equal("pglz", WalCompressors.OrOff("pglz", _bin));
    }

    public void Dispose() => Directory.Delete(_bin, recursive: true);
}
