using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Redoubt.Protocol.Tls;

namespace Redoubt.Protocol.Tests;

/// <summary>What a branch's certificate is good for in a handshake.</summary>
public sealed class BranchCertificateTests : IDisposable
{
    private static readonly string Root = Guid.NewGuid().ToString(), Branch = Guid.NewGuid().ToString(), Other = Guid.NewGuid().ToString();
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly IssuedCertificate Trusted = CertificateAuthority.Create("test", DateTimeOffset.UtcNow, Day);
    private readonly CertificateAuthority _authority = CertificateAuthority.Load(Trusted.Certificate, Trusted.Key);
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-tls-").FullName;

    public void Dispose()
    {
        _authority.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Server_that_opts_in_learns_which_branch_calls()
    {
        var branch = await HandshakeAsync(Of(Root, ForVolume(Root)), Of(Branch, ForBranch(Root)), admitsBranches: true);
        Assert.Equal(new CertifiedIdentity(Root, Branch), branch);
        Assert.Equal((true, false, false), (branch!.Opens(Branch.ToUpperInvariant()), branch.Opens(Root), branch.Opens(Other)));

        var root = await HandshakeAsync(Of(Root, ForVolume(Root)), Of(Root, ForVolume(Root)), admitsBranches: true);
        Assert.Equal(new CertifiedIdentity(Root, null), root);
        Assert.True(root!.Opens(Branch));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task Branch_is_refused_without_the_opt_in_or_under_another_root(bool admitsBranches, bool isOurs)
    {
        var refusal = await Assert.ThrowsAsync<AuthenticationException>(
            () => HandshakeAsync(Of(Root, ForVolume(Root)), Of(Branch, ForBranch(isOurs ? Root : Other)), admitsBranches));

        // A client under another root refuses the server first.
        Assert.Contains(isOurs ? $"is for branch {Branch}" : $"belongs to branch {Branch}", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Gateway_volume_in_a_certificate_does_not_open_that_volumes_storage()
    {
        var upgraded = Of(Other, _authority.Issue("compute", Other, serves: false, DateTimeOffset.UtcNow, Day, gatewayVolume: Root));
        Assert.Equal(new CertifiedIdentity(Other, null) { GatewayVolume = Root }, upgraded.Identity);
        await Assert.ThrowsAsync<AuthenticationException>(() => HandshakeAsync(Of(Root, ForVolume(Root)), upgraded, admitsBranches: true));
    }

    [Fact]
    public async Task Branch_cannot_pose_as_a_server_or_as_its_root()
    {
        await Assert.ThrowsAsync<AuthenticationException>(
            () => HandshakeAsync(Of(Branch, ForBranch(Root)), Of(Root, ForVolume(Root)), admitsBranches: true));
        Assert.Throws<TlsFilesException>(() => Of(Root, ForBranch(Root)));
        Assert.Throws<ArgumentException>(() => ForBranch(Branch));

        // All that an earlier release reads.
        using var certificate = X509Certificate2.CreateFromPem(ForBranch(Root).Certificate);
        Assert.Null(VolumeUri.Read(certificate));
    }

    [Fact]
    public void Restore_from_a_branch_takes_its_certificate_or_the_roots()
    {
        Write(ForVolume(Root));
        Assert.Equal(Root, TlsIdentity.OpenForVolumeOrRoot(_folder, Branch).Current.Identity.Root);
        Assert.Throws<TlsFilesException>(() => TlsIdentity.Open(_folder, Branch));
        Write(ForBranch(Root));
        Assert.Equal(Root, TlsIdentity.OpenForVolumeOrRoot(_folder, Branch).Current.Identity.Root);
        Assert.Throws<TlsFilesException>(() => TlsIdentity.OpenForVolumeOrRoot(_folder, Other));
    }

    private static TlsCredentials Of(string volume, IssuedCertificate issued) =>
        TlsCredentials.FromPem(volume, issued.Certificate, issued.Key, Trusted.Certificate);

    /// <returns>Who the server finds its peer to be. The client's refusal comes first.</returns>
    private static async Task<CertifiedIdentity?> HandshakeAsync(TlsCredentials server, TlsCredentials client, bool admitsBranches)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var calling = new TcpClient();
        await calling.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var called = await listener.AcceptTcpClientAsync();
        await using SslStream near = new(calling.GetStream()), far = new(called.GetStream());
        var accepting = server.AuthenticateAsServerAsync(far, admitsBranches);
        await client.AuthenticateAsClientAsync(near);
        await accepting;
        return CertifiedIdentity.OfPeer(far);
    }

    private IssuedCertificate ForVolume(string volume) => _authority.Issue("storage", volume, serves: true, DateTimeOffset.UtcNow, Day);

    private IssuedCertificate ForBranch(string root) => _authority.IssueForBranch("branch", Branch, root, DateTimeOffset.UtcNow, Day);

    private void Write(IssuedCertificate issued)
    {
        File.WriteAllText(Path.Combine(_folder, TlsIdentity.CertificateFile), issued.Certificate);
        File.WriteAllText(Path.Combine(_folder, TlsIdentity.KeyFile), issued.Key);
        File.WriteAllText(Path.Combine(_folder, TlsIdentity.AuthoritiesFile), Trusted.Certificate);
    }
}
