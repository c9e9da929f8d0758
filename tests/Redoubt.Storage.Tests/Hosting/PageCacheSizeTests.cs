namespace Redoubt.Storage.Tests.Hosting;

public sealed class PageCacheSizeTests
{
    [Theory]
    [InlineData("memory.max", "4294967296", 512)]
    [InlineData("memory.max", "268435456", 48)]
    [InlineData("memory.max", "max", 48)]
    [InlineData("memory/memory.limit_in_bytes", "1073741824", 128)]
    [InlineData("memory/memory.limit_in_bytes", "9223372036854771712", 48)]
    [InlineData("cpu.max", "100000", 48)]
    public void The_block_cache_is_an_eighth_of_the_memory_limit(string file, string text, int mib)
    {
        var cgroup = Directory.CreateTempSubdirectory("redoubt-cgroup-");
        cgroup.CreateSubdirectory("memory");
        File.WriteAllText(Path.Combine(cgroup.FullName, file), text + '\n');
        int found = PageCacheSize.DefaultMib(cgroup.FullName);
        cgroup.Delete(recursive: true);
        Assert.Equal(mib, found);
    }
}
