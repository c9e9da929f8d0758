using Npgsql;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Protocol.Tls;

namespace Redoubt.Cluster.Tests;

/// <summary>Certificates of a running cluster change, and clients see nothing of it.</summary>
public sealed class CertificateTests
{
    private const int Writers = 4;

    [Fact]
    public async Task Renewed_certificates_and_a_new_authority_fail_no_commit()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3);
        await cluster.QueryAsync<int>("CREATE TABLE written (writer int, n int, PRIMARY KEY (writer, n)); SELECT 1");
        using var stop = new CancellationTokenSource();
        var writing = Enumerable.Range(0, Writers).Select(w => Task.Run(() => WriteAsync(cluster, w, stop.Token))).ToArray();

        // The same authority, then a new one as it must be done: trusted first, then signing, then alone.
        var old = new IssuedCertificate(File.ReadAllText(cluster.Paths.AuthorityCertificate), File.ReadAllText(cluster.Paths.AuthorityKey));
        var made = CertificateAuthority.Create("new", DateTimeOffset.UtcNow, TimeSpan.FromDays(100));
        string both = old.Certificate + "\n" + made.Certificate;
        foreach (var (signer, trusted) in new[] { (old, old.Certificate), (old, both), (made, both), (made, made.Certificate) })
        {
            Renew(cluster, signer, trusted);

            // Two of the three make their connections anew, one after the other: with what holds now.
            foreach (string copy in new[] { "storage-1", "storage-2" })
            {
                await cluster.DrillAsync("kill", copy);
                await cluster.WaitForAsync($"{copy} to be back", s => s.Phase == "Ready" && s.Processes.All(p => p.State == "ready"));
            }
        }

        const string Busy = "SELECT count(*) FROM (SELECT FROM written GROUP BY writer HAVING count(*) > 10) w";
        await Wait.UntilAsync("every writer to commit", async () => await cluster.QueryAsync<long>(Busy) == Writers);
        await stop.CancelAsync();
        int[] written = await Task.WhenAll(writing);
        Assert.All(written, n => Assert.True(n > 10, "hardly anything was written"));
        Assert.Equal(written.Sum(), await cluster.QueryAsync<long>("SELECT count(*) FROM written"));
        await cluster.DrillAsync("kill", "compute");
        await cluster.WaitForAsync("the compute to be back", s => s.Phase == "Ready");
        Assert.Equal(written.Sum(), await cluster.QueryAsync<long>("SELECT count(*) FROM written"));
    }

    [Fact, Quick]
    public void Certificates_are_made_once_and_renewed_when_they_end_soon_or_are_of_another_authority()
    {
        var paths = new ClusterPaths(Directory.CreateTempSubdirectory("redoubt-certificates-").FullName);
        var volume = Guid.NewGuid();
        var now = DateTimeOffset.UtcNow;
        string Shown() => File.ReadAllText(Path.Combine(paths.TlsOf(ClusterPaths.StorageRole), TlsIdentity.CertificateFile));
        ClusterCertificates.Ensure(paths, volume, now, isDown: true);
        string first = Shown(), authority = File.ReadAllText(paths.AuthorityCertificate);
        ClusterCertificates.Ensure(paths, volume, now.AddDays(59), isDown: true);
        Assert.Equal(first, Shown());
        ClusterCertificates.Ensure(paths, volume, now.AddDays(61), isDown: false);
        Assert.NotEqual(first, Shown());
        Assert.Equal(authority, File.ReadAllText(paths.AuthorityCertificate));
        ClusterCertificates.Ensure(paths, volume, now.AddDays(3650 - 300), isDown: false);
        Assert.Equal(authority, File.ReadAllText(paths.AuthorityCertificate));
        ClusterCertificates.Ensure(paths, volume, now.AddDays(3650 - 300), isDown: true);
        Assert.NotEqual(authority, File.ReadAllText(paths.AuthorityCertificate));
        Assert.Equal(File.ReadAllText(paths.AuthorityCertificate), File.ReadAllText(Path.Combine(paths.TlsOf(ClusterPaths.ComputeRole), TlsIdentity.AuthoritiesFile)));
        File.WriteAllText(paths.AuthorityKey, "damaged");
        Assert.Contains("to have them recreated", Assert.Throws<CliException>(() => ClusterCertificates.Ensure(paths, volume, now, isDown: true)).Message, StringComparison.Ordinal);
        Directory.Delete(paths.Folder, recursive: true);
    }

    private static void Renew(TestCluster cluster, IssuedCertificate signer, string trusted)
    {
        using var authority = CertificateAuthority.Load(signer.Certificate, signer.Key);
        foreach (string role in new[] { ClusterPaths.StorageRole, ClusterPaths.ComputeRole })
        {
            var issued = authority.Issue(role, cluster.Volume.ToString("D"), serves: role == ClusterPaths.StorageRole, DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
            ClusterCertificates.Write(cluster.Paths.TlsOf(role), issued, trusted);
        }
    }

    /// <summary>One commit after the other on one connection; any that fails fails the test.</summary>
    private static async Task<int> WriteAsync(TestCluster cluster, int writer, CancellationToken stop)
    {
        await using var connection = await cluster.ConnectAsync("postgres");
        for (int n = 0; ; n++)
        {
            if (stop.IsCancellationRequested)
            {
                return n;
            }

            await using var command = new NpgsqlCommand($"INSERT INTO written VALUES ({writer}, {n})", connection);
            await command.ExecuteNonQueryAsync(CancellationToken.None);
            await Task.Delay(20, CancellationToken.None);
        }
    }
}
