using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Wal;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests;

/// <summary>
/// A stopped cluster and its archive, made once in a run by the commands. After the first base backup, the archive has the table
/// <c>t</c> with the row 1, a checkpoint, the table <c>many</c>, and the creation and the drop of the database <c>orders</c>.
/// </summary>
/// <param name="Folder">Holds the folders <c>source</c> and <c>archive</c>.</param>
/// <param name="Up">The run of <c>up</c> that made it.</param>
/// <param name="BeforeDrop">A time at which <c>orders</c> existed.</param>
/// <param name="AfterDrop">A time after the last commit.</param>
/// <param name="Written">The end of the last commit.</param>
internal sealed record ArchivedSource(string Folder, ToolResult Up, string BeforeDrop, string AfterDrop, Lsn Written)
{
    private static readonly Lazy<Task<ArchivedSource>> Made = new(() => SharedSetup.RunAsync(MakeAsync));

    public string Dir => Path.Combine(Folder, "source");

    public string Archive => Path.Combine(Folder, "archive");

    /// <summary>Copies both into a test's folder, where the test may damage them.</summary>
    public static async Task<ArchivedSource> CopyToAsync(string folder)
    {
        var made = await Made.Value;
        var copy = made with { Folder = folder };
        SharedFolders.Copy(made.Folder, folder);
        string spec = new ClusterPaths(copy.Dir).Spec;
        (ClusterSpec.Load(spec)! with { Archive = $"file://{copy.Archive}" }).Save(spec);
        return copy;
    }

    private static async Task<ArchivedSource> MakeAsync()
    {
        string folder = SharedFolders.Create(), dir = Path.Combine(folder, "source");
        try
        {
            var up = await RunAsync(
                "up", "--dir", dir, "--copies", "1", "--port", FreePort(), "--archive", $"file://{folder}/archive", "--detach");
            Assert.True(up.ExitCode == 0, up.Error + up.Output);
            await Archives.BegunAsync(dir);
            string uri = await UriAsync(dir);
            await ExecuteAsync(uri, "CREATE TABLE t AS SELECT 1 i");
            await ExecuteAsync(uri, "CHECKPOINT");
            await ExecuteAsync(uri, "CREATE TABLE many AS SELECT generate_series(1, 10000) AS i");
            await ExecuteAsync(uri, "CREATE DATABASE orders");
            string before = await AskAsync("clock_timestamp()");
            await ExecuteAsync(uri, "DROP DATABASE orders");
            return new ArchivedSource(
                folder, up, before, await AskAsync("clock_timestamp()"), Lsn.Parse(await AskAsync("pg_current_wal_flush_lsn()")));

            async Task<string> AskAsync(string value) => (string)(await ExecuteAsync(uri, $"SELECT {value}::text"))!;
        }
        finally
        {
            await StopAsync(dir);
        }
    }
}
