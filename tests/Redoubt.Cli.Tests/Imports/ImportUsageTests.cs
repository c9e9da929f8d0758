using System.CommandLine;
using Redoubt.Cli.Shell;
using Redoubt.Control.Imports;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Postgres.Libpq;

namespace Redoubt.Cli.Tests.Imports;

/// <summary>What the commands of an import make of their arguments and files, before any server is asked.</summary>
public sealed class ImportUsageTests : IDisposable
{
    private const string Uri = "postgresql://u:hunter2@127.0.0.1:1/db";
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-imports-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("import start", "--from", 2)]
    [InlineData("import start --from mysql://u:hunter2@127.0.0.1/db", "does not begin with postgresql://", 2)]
    [InlineData("import check --from postgresql://u:hunter2@@127.0.0.1/db", "special character", 2)]
    [InlineData($"import start {Uri}", "'postgresql://…'", 2)]
    [InlineData($"import start --from {Uri}\t", "--from", 2)]
    [InlineData($"import status --from {Uri}", "--help", 2)]
    [InlineData($"import start --from {Uri} --physical --database a", "copies all databases", 2)]
    [InlineData($"import start --from {Uri} --copies 2", "no safe quorum", 2)]
    [InlineData($"export --to {Uri} --address nowhere", "HOST:PORT", 2)]
    [InlineData("import cutover --reverse --address a:65536", "HOST:PORT", 2)]
    [InlineData("import cutover --address a:1", "only by --reverse", 2)]
    [InlineData("import status", "There is no cluster", 1)]
    [InlineData("import cancel --force", "There is no cluster", 1)]
    public async Task A_mistake_gets_one_sentence_without_the_password_and_leaves_no_file(string line, string expected, int exitCode)
    {
        var unguarded = new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null };
        var refusal = await Assert.ThrowsAsync<CliException>(
            () => CommandTree.Parse([.. line.Split(' '), "--dir", _folder]).InvokeAsync(unguarded));

        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(exitCode, refusal.ExitCode);
        Assert.Empty(Directory.GetFileSystemEntries(_folder));
    }

    [Theory]
    [InlineData("other:5432:*:u:no|db.test:5432:shop:u:yes|*:*:*:*:no", "yes")]
    [InlineData(@"# db.test:5432:shop:u:no|*:*:*:u:a\:b\\c", @"a:b\c")]
    [InlineData("db.test:5433:*:*:no|db.test:5432:shop", null)]
    public void A_password_file_is_read_as_libpq_reads_it(string lines, string? expected) =>
        Assert.Equal(expected, ConninfoArgument.PasswordIn(lines.Split('|'), Conninfo.Parse("postgresql://u@db.test/shop")));

    [Fact]
    public void An_order_raises_the_wal_level_keeps_its_password_private_and_goes_with_the_cluster()
    {
        var (paths, spec) = (new ClusterPaths(Path.Combine(_folder, "c")), new ClusterSpec { Name = "c", Volume = Guid.NewGuid() });
        Directory.CreateDirectory(paths.Folder);
        spec.Save(paths.Spec);
        var (folder, order) = (new ImportFolder(paths), new ImportOrder { Id = "1", Goal = ImportGoal.Check });
        folder.Save(order, Uri, ImportStatus.Of(order));
        Assert.DoesNotContain("wal_level", ClusterFiles.ParametersOf(spec, paths).Keys);

        folder.Save(order with { Goal = ImportGoal.Follow }, Uri, ImportStatus.Of(order));
        Assert.Equal("logical", ClusterFiles.ParametersOf(spec, paths)["wal_level"]);
        Assert.Equal([folder.UriFile], Directory.GetFiles(paths.Folder).Where(file => File.ReadAllText(file).Contains("hunter2")));
        Assert.Equal(UnixFileMode.None, File.GetUnixFileMode(folder.UriFile) & (UnixFileMode.GroupRead | UnixFileMode.OtherRead));

        Assert.Empty(ClusterFolder.Destroy(paths).Foreign);
    }
}
