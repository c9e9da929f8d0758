using Redoubt.Protocol.Tls;

namespace Redoubt.Storage.Tests;

/// <summary>A certificate authority and folders of certificates, right ones and wrong ones.</summary>
internal sealed class TestCertificates
{
    private readonly string _root;
    private readonly string _volume;
    private readonly IssuedCertificate _authority = Authority();

    public TestCertificates(string root, string volume)
    {
        _root = root;
        _volume = volume;
        Renew();
    }

    /// <summary>Folder of the storage processes' files.</summary>
    public string Storage => Path.Combine(_root, "storage");

    /// <summary>Folder of the compute's files.</summary>
    public string Compute => Path.Combine(_root, "compute");

    /// <summary>Makes both roles' files anew.</summary>
    public void Renew()
    {
        Make("storage", serves: true);
        Make("compute");
    }

    /// <summary>Makes files of a name, and returns their folder.</summary>
    /// <param name="name">Of the folder.</param>
    /// <param name="volume">Another volume than this one.</param>
    /// <param name="serves">Others may connect to it.</param>
    /// <param name="age">How long ago it was made.</param>
    /// <param name="foreign">Signed by another authority, while this one is trusted.</param>
    public string Make(string name, string? volume = null, bool serves = false, TimeSpan age = default, bool foreign = false)
    {
        string folder = Path.Combine(_root, name);
        Directory.CreateDirectory(folder);
        var signs = foreign ? Authority() : _authority;
        using var authority = CertificateAuthority.Load(signs.Certificate, signs.Key);
        var issued = authority.Issue(name, volume ?? _volume, serves, DateTimeOffset.UtcNow - age, TimeSpan.FromDays(30));
        Replace(Path.Combine(folder, "ca.crt"), _authority.Certificate);
        Replace(Path.Combine(folder, "tls.key"), issued.Key);
        Replace(Path.Combine(folder, "tls.crt"), issued.Certificate);
        return folder;
    }

    /// <summary>Makes the files of a branch's compute, and returns their folder.</summary>
    public string MakeForBranch(string branch)
    {
        string folder = Make(branch);
        using var authority = CertificateAuthority.Load(_authority.Certificate, _authority.Key);
        var issued = authority.IssueForBranch("branch", branch, _volume, DateTimeOffset.UtcNow, TimeSpan.FromDays(30));
        Replace(Path.Combine(folder, "tls.key"), issued.Key);
        Replace(Path.Combine(folder, "tls.crt"), issued.Certificate);
        return folder;
    }

    private static IssuedCertificate Authority() => CertificateAuthority.Create("test", DateTimeOffset.UtcNow.AddDays(-400), TimeSpan.FromDays(800));

    private static void Replace(string path, string text)
    {
        File.WriteAllText(path + ".new", text);
        File.Move(path + ".new", path, overwrite: true);
    }
}
