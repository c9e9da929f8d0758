using Npgsql;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;

namespace Redoubt.Compute.Tests;

/// <summary>Clients verify PostgreSQL by name and authority; renewed files are in force without a restart, and bad ones are never replaced by something weaker.</summary>
[Full]
public sealed class ServerTlsTests
{
    [Fact]
    public async Task Clients_verify_the_server_over_renewals_and_damage_and_may_show_a_certificate_themselves()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var (first, second) = (Authority("first"), Authority("second"));
        string folder = Path.GetDirectoryName(Write(volume, first))!;
        var settings = new Dictionary<string, string>
        {
            ["REDOUBT_SERVER_TLS_DIR"] = folder,
            ["REDOUBT_HBA_FILE"] = volume.WriteFile("hba", "hostssl all gauss 127.0.0.1/32 cert\nhost all all 127.0.0.1/32 trust\n"),
        };
        var agent = await volume.StartAgentAsync("compute", settings);
        Assert.Equal("t", await AskAsync(agent, volume, first));
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => AskAsync(agent, volume, second));
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => AskAsync(agent, volume, first, c => c.Host = "localhost"));

        // A client's own certificate, of the authority in ca.crt.
        await agent.ExecuteAsync("CREATE ROLE gauss LOGIN");
        using (var authority = CertificateAuthority.Load(first.Certificate, first.Key))
        {
            var own = authority.Issue("gauss", Guid.NewGuid().ToString(), serves: false, DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
            string certificate = volume.WriteFile("gauss.crt", own.Certificate), key = volume.WriteFile("gauss.key", own.Key);
            Assert.Equal("t", await AskAsync(agent, volume, first, c => (c.Username, c.SslCertificate, c.SslKey) = ("gauss", certificate, key)));
            await Assert.ThrowsAnyAsync<NpgsqlException>(() => AskAsync(agent, volume, first, c => c.Username = "gauss"));
        }

        // Renewed: the same server shows the new one.
        int postgres = (await agent.StatusAsync()).GetProperty("postgresPid").GetInt32();
        Write(volume, second);
        Assert.Equal("t", await FirstAnswer.OfAsync(() => AskAsync(agent, volume, second)));

        // Damaged: told, and the one before stays.
        volume.WriteFile("server-tls/tls.crt", "no certificate");
        Assert.Contains("the previous one stays in use", (await agent.WhenAsync("the damage", HasProblem)).GetProperty("message").GetString(), StringComparison.Ordinal);
        Assert.Equal("t", await AskAsync(agent, volume, second));
        Assert.Equal(postgres, (await agent.StatusAsync()).GetProperty("postgresPid").GetInt32());

        // A new agent admits nobody until the right one is there.
        agent.Kill();
        agent = await volume.StartAgentAsync("compute", settings, untilReady: false);
        Assert.True(HasProblem(await agent.WhenAsync("state failed", s => s.GetProperty("state").GetString() == "failed")));
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => AskAsync(agent, volume, second, c => (c.SslMode, c.RootCertificate) = (SslMode.Prefer, null)));
        Write(volume, second);
        await agent.WhenReadyAsync();
        Assert.Equal("t", await FirstAnswer.OfAsync(() => AskAsync(agent, volume, second)));
        await agent.WhenAsync("the problem to go", s => !HasProblem(s));

        static bool HasProblem(System.Text.Json.JsonElement status) => status.GetProperty("tlsProblem").GetString()!.Length > 0;
    }

    private static IssuedCertificate Authority(string name) => CertificateAuthority.Create(name, DateTimeOffset.UtcNow, TimeSpan.FromDays(10));

    /// <returns>Path of the certificate.</returns>
    private static string Write(RealVolume volume, IssuedCertificate of)
    {
        using var authority = CertificateAuthority.Load(of.Certificate, of.Key);
        var server = authority.IssueForHosts(["db.example.com", "127.0.0.1"], DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        volume.WriteFile("server-tls/ca.crt", of.Certificate);
        volume.WriteFile("server-tls/tls.key", server.Key);
        return volume.WriteFile("server-tls/tls.crt", server.Certificate);
    }

    /// <summary>Whether the session is encrypted, asked for by a client that verifies the server.</summary>
    private static async Task<string> AskAsync(RealAgent agent, RealVolume volume, IssuedCertificate authority, Action<NpgsqlConnectionStringBuilder>? change = null)
    {
        var address = new NpgsqlConnectionStringBuilder(agent.ConnectionString)
        {
            SslMode = SslMode.VerifyFull,
            RootCertificate = volume.WriteFile("trusted.crt", authority.Certificate),
        };
        change?.Invoke(address);
        await using var connection = new NpgsqlConnection(address.ConnectionString);
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        await using var command = new NpgsqlCommand("SELECT ssl::text FROM pg_stat_ssl WHERE pid = pg_backend_pid()", connection);
        return ((string)(await command.ExecuteScalarAsync(TestContext.Current.CancellationToken))!)[..1];
    }
}
