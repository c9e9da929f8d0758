using Redoubt.Compute.Cache;
using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Tests.Warming;

/// <summary>A list can name anything, because pgshim reads buffer tags without their locks.</summary>
public sealed class ListedKeyTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-keys-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_shared_catalog_is_not_the_file_of_a_key_with_a_database()
    {
        Directory.CreateDirectory(Path.Combine(_folder, "global"));
        File.WriteAllBytes(Path.Combine(_folder, "global/1262"), new byte[PageRedo.PageSize]);
        File.WriteAllBytes(Path.Combine(_folder, "locks"), new byte[4096]);
        using var locks = new FileLocks(Path.Combine(_folder, "locks"));
        using var map = PageMap.Create(Path.Combine(_folder, "map"), 0, Paging.PagePath.Me);
        using var files = new OpenFiles(new CacheFiles(_folder, PgVersion.Pg17, page: null!, locks, map));

        Assert.NotNull(files.Of(new PageKey(new RelFileLocator(RelPath.GlobalSpace, 0, 1262), Fork.Main, 0)));
        Assert.Null(files.Of(new PageKey(new RelFileLocator(RelPath.GlobalSpace, 5, 1262), Fork.Main, 0)));
    }
}
