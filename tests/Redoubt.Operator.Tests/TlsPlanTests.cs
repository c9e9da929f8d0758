using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Tests;

/// <summary>Certificates through the years: real ones, made by the planner's steps, at times that the tests choose.</summary>
public sealed class TlsPlanTests
{
    private const string Volume = "11111111-2222-3333-4444-555555555555";
    private static readonly DateTime Begin = new(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc);
    private readonly Dictionary<string, V1Secret> _secrets = [];
    private DateTime _now = Begin;
    private TlsSpec _spec = new();

    [Fact]
    public void A_new_cluster_gets_an_authority_and_certificates_that_processes_of_its_volume_can_use()
    {
        Plan();
        Assert.Equal("kubernetes.io/tls", _secrets["demo-ca"].Type);
        foreach (string role in (string[])["storage", "compute"])
        {
            TlsCredentials.FromPem(Volume, Text("demo-tls", role + ".crt"), Text("demo-tls", role + ".key"), Text("demo-tls", "ca.crt"));
        }

        Assert.DoesNotContain(_secrets["demo-tls"].Data.Values, v => Encoding.UTF8.GetString(v) == Text("demo-ca", "tls.key"));
    }

    [Fact]
    public void Certificates_are_renewed_when_a_third_of_their_life_is_left_and_not_before()
    {
        Plan();
        string first = Text("demo-tls", "storage.crt"), authority = Text("demo-ca", "tls.crt");
        _now = Begin.AddDays(59);
        Plan();
        Assert.Equal(first, Text("demo-tls", "storage.crt"));
        _now = Begin.AddDays(60);
        var plan = Plan();
        Assert.NotEqual(first, Text("demo-tls", "storage.crt"));
        Assert.Equal(authority, Text("demo-tls", "ca.crt"));
        Assert.Contains(plan.Events, e => e.Reason == "CertificatesRenewed");
        Assert.DoesNotContain(plan.Steps.OfType<PlanStep.Delete>(), d => d.Type == Operator.Runtime.ResourceType.Pods);
    }

    [Fact]
    public void A_new_authority_is_trusted_for_an_hour_before_it_signs_and_the_old_one_until_the_next_renewal()
    {
        Plan();
        string old = Text("demo-ca", "tls.crt"), first = Text("demo-tls", "storage.crt");
        _secrets.Remove("demo-ca");
        Plan();
        Plan();
        string made = Text("demo-ca", "tls.crt");
        Assert.NotEqual(old, made);
        Assert.Equal(first, Text("demo-tls", "storage.crt"));
        Assert.Contains(made, Text("demo-tls", "ca.crt"), StringComparison.Ordinal);
        Assert.Contains(old, Text("demo-tls", "ca.crt"), StringComparison.Ordinal);
        _now = Begin.AddMinutes(59);
        Plan();
        Assert.Equal(first, Text("demo-tls", "storage.crt"));
        _now = Begin.AddMinutes(61);
        Plan();
        Assert.NotEqual(first, Text("demo-tls", "storage.crt"));
        Assert.Contains(old, Text("demo-tls", "ca.crt"), StringComparison.Ordinal);
        TlsCredentials.FromPem(Volume, Text("demo-tls", "storage.crt"), Text("demo-tls", "storage.key"), made);
        _now = Begin.AddDays(61);
        Plan();
        Assert.Equal(made, Text("demo-tls", "ca.crt"));
    }

    [Fact]
    public void An_authority_that_ends_within_a_year_is_followed_by_another()
    {
        Plan();
        string old = Text("demo-ca", "tls.crt");
        _now = Begin + CertificateAuthority.AuthorityLifetime - TimeSpan.FromDays(366);
        Plan();
        Assert.Equal(old, Text("demo-ca", "tls.crt"));
        _now = _now.AddDays(1);
        Assert.Contains(Plan().Events, e => e.Reason == "AuthorityRenewed");
        Assert.NotEqual(old, Text("demo-ca", "tls.crt"));
    }

    [Fact]
    public void An_authority_that_somebody_damaged_is_said_and_what_was_signed_stays()
    {
        Plan();
        string first = Text("demo-tls", "storage.crt");
        _secrets["demo-ca"].Data["tls.key"] = "x"u8.ToArray();
        _now = Begin.AddDays(60);
        var plan = Plan();
        Assert.Contains("demo-ca is invalid", string.Join(' ', plan.Status!.Conditions!.Select(c => c.Message)), StringComparison.Ordinal);
        Assert.Equal(first, Text("demo-tls", "storage.crt"));
    }

    [Fact]
    public void Clients_can_verify_the_server_by_every_name_it_has_and_new_names_are_in_the_certificate_at_once()
    {
        Plan();
        string[] hosts = ["demo-rw.default.svc", "demo-rw", "demo-rw.default.svc.cluster.local", "localhost", "127.0.0.1"];
        Assert.All(hosts, h => Assert.True(Matches(h), h));
        Assert.False(Matches("db.example.com"));
        Assert.Equal(Text("demo-ca", "tls.crt"), Text("demo-app", "ca.crt"));
        _spec = new TlsSpec { Hosts = ["db.example.com", "10.1.2.3"] };
        Plan();
        Assert.All(hosts.Concat(_spec.Hosts), h => Assert.True(Matches(h), h));

        // Somebody's own certificate: the pod mounts that Secret, and its authority is not ours to hand out.
        _spec = new TlsSpec { SecretName = "mine" };
        Assert.DoesNotContain("ca.crt", Secret(Plan(), "demo-app").Data.Keys);

        bool Matches(string host) => X509Certificate2.CreateFromPem(Text("demo-tls", "server.crt")).MatchesHostname(host, allowCommonName: false);
        static V1Secret Secret(ClusterPlan plan, string name) => plan.Steps.OfType<PlanStep.Apply>().Select(a => a.Object).OfType<V1Secret>().Single(s => s.Metadata.Name == name);
    }

    [Theory]
    [InlineData(null, "demo-tls: server.crt server.key")]
    [InlineData("mine", "mine: tls.crt tls.key")]
    public void Authorities_of_clients_are_mounted_beside_whatever_certificate_the_server_shows(string? given, string shown)
    {
        var cluster = new DatabaseCluster { Metadata = new V1ObjectMeta { Name = "demo" }, Spec = new DatabaseClusterSpec { Tls = new TlsSpec { ClientCaSecretName = "staff" } } };
        var sources = PodParts.ServerTlsFiles(cluster, given).Projected.Sources.Select(s => $"{s.Secret.Name}: {string.Join(' ', s.Secret.Items.Select(i => i.Key))}");
        Assert.Equal([shown, "staff: ca.crt"], sources);
    }

    private string Text(string secret, string key) => Encoding.UTF8.GetString(_secrets[secret].Data[key]);

    /// <summary>Plans, and does to the Secrets what the plan says.</summary>
    private ClusterPlan Plan()
    {
        var plan = ClusterPlanner.Plan(new ClusterSnapshot
        {
            Cluster = new DatabaseCluster
            {
                Metadata = new V1ObjectMeta { Name = "demo", NamespaceProperty = "default", Uid = Volume, Generation = 1 },
                Spec = new DatabaseClusterSpec { Tls = _spec },
            },
            Options = new OperatorOptions { StorageImage = "redoubt:1", ComputeImages = new Dictionary<int, string> { [17] = "redoubt-compute:1-pg17", [18] = "redoubt-compute:1-pg18" } },
            Now = _now,
            NewPassword = () => "generated",
            NewAuthority = name => CertificateAuthority.Create(name, _now, CertificateAuthority.AuthorityLifetime),
            NewBranchCertificate = (_, _, _) => throw new NotSupportedException(),
            NewCertificate = (authority, role, volume, _) =>
            {
                using var signer = CertificateAuthority.Load(authority.Certificate, authority.Key);
                return signer.Issue(role, volume, serves: role == Names.Storage, _now, CertificateAuthority.Lifetime);
            },
            NewServerCertificate = (authority, hosts) =>
            {
                using var signer = CertificateAuthority.Load(authority.Certificate, authority.Key);
                return signer.IssueForHosts(hosts, _now, CertificateAuthority.Lifetime);
            },
            Secrets = [.. _secrets.Values],
        });
        foreach (var secret in plan.Steps.Select(s => s is PlanStep.Apply a ? a.Object : s is PlanStep.Create c ? c.Object : null).OfType<V1Secret>())
        {
            _secrets[secret.Metadata.Name] = secret;
        }

        return plan;
    }
}
