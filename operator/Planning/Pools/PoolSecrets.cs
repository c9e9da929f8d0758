using System.Security.Cryptography;
using System.Text;
using k8s.Models;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>Maintains a pool's id and key, which last as long as its disks, and the certificates for managing its nodes.</summary>
internal static class PoolSecrets
{
    public const string Key = "key", Id = "id", ManagerCertificate = "manager.crt", ManagerKey = "manager.key";
    public const string GatewayCertificate = "gateway.crt", GatewayKey = "gateway.key";

    public static string? Text(V1Secret? secret, string key) =>
        secret?.Data?.TryGetValue(key, out byte[]? value) == true && value.Length > 0 ? Encoding.UTF8.GetString(value) : null;

    /// <summary>The operator's credentials in a pool's Secret; null when that is missing or damaged.</summary>
    public static TlsCredentials? Manager(V1Secret? secret)
    {
        try
        {
            return TlsCredentials.FromPem(Pem(Id), Pem(ManagerCertificate), Pem(ManagerKey), Pem(TlsIdentity.AuthoritiesFile));
        }
        catch (TlsFilesException)
        {
            return null;
        }

        string Pem(string key) => Text(secret, key) ?? "";
    }

    /// <returns>The pool's id, or null if it has none yet or its Secret is lost.</returns>
    public static string? Plan(PoolDraft draft)
    {
        string name = PoolNames.Shared(draft.Pool.Name());
        var existing = draft.View.Secrets.FirstOrDefault(secret => secret.Name() == name);
        if (Text(existing, Id) is { } id)
        {
            // Restore the finalizer if it is missing, as after a forced uninstall.
            if (existing!.DeletionTimestamp() is null && !existing.HasFinalizer(PoolNames.Finalizer))
            {
                draft.Steps.Add(new PlanStep.Patch(
                    ResourceType.Secrets, ObjectKey.Of(existing!), PoolDraft.Finalizers(existing!, isPresent: true), "the nodes need it"));
            }

            Certify(draft, id);
            return id;
        }

        if (draft.View.Disks.Count > 0 || existing is not null)
        {
            draft.Problems.Add(new Problem("KeyLost", $"Secret {name} is missing or damaged, and the nodes need it: restore it"));
            return null;
        }

        if (draft.View.Claims.FirstOrDefault(claim => claim.Status?.QuotaBytes is not null) is { } placed)
        {
            // No new pool is set up: its Secret and its empty disks would take the names under which the old ones must be restored.
            draft.Problems.Add(new Problem(
                "KeyLost",
                $"An earlier pool of this name has the data of {placed.Cluster()}: restore its PersistentVolumeClaims, and then "
                + $"Secret {name}. If they are lost, give this pool another name, and restore the clusters from their archives"));
            return null;
        }

        var made = Secret(draft, name, new() { [Id] = Guid.NewGuid().ToString(), [Key] = RandomNumberGenerator.GetHexString(64) });
        (made.Immutable, made.Metadata.Finalizers) = (true, [PoolNames.Finalizer]);
        draft.Steps.Add(new PlanStep.Create(made, "the pool needs a key"));
        return null;
    }

    /// <summary>No tenant depends on these certificates, so they are replaced as a whole, and the CA's key is not kept.</summary>
    private static void Certify(PoolDraft draft, string id)
    {
        var (name, now) = (PoolNames.TlsSecret(draft.Pool.Name()), draft.View.Now);
        var lifetime = CertificateAuthority.AuthorityLifetime;
        if (draft.View.Secrets.FirstOrDefault(secret => secret.Name() == name) is { } old)
        {
            if (now - old.CreationTimestamp() > lifetime / 2 || Text(old, Id) != id)
            {
                draft.Delete(old, "it is renewed");
            }

            return;
        }

        var authority = CertificateAuthority.Create(draft.Pool.Name(), now, lifetime);
        using var signer = CertificateAuthority.Load(authority.Certificate, authority.Key);
        var node = signer.Issue(Names.Storage, id, serves: true, now, lifetime * 0.9);
        var manager = signer.Issue(Names.Compute, id, serves: false, now, lifetime * 0.9);
        var gateway = signer.IssueServerOnly(Names.Gateway, id, now, lifetime * 0.9);
        var values = new Dictionary<string, string>
        {
            [Id] = id,
            [TlsIdentity.AuthoritiesFile] = authority.Certificate,
            [TlsIdentity.CertificateFile] = node.Certificate,
            [TlsIdentity.KeyFile] = node.Key,
            [ManagerCertificate] = manager.Certificate,
            [ManagerKey] = manager.Key,
            [GatewayCertificate] = gateway.Certificate,
            [GatewayKey] = gateway.Key,
        };
        draft.Steps.Add(new PlanStep.Create(Secret(draft, name, values), "the pool needs certificates"));
    }

    private static V1Secret Secret(PoolDraft draft, string name, Dictionary<string, string> values) => new()
    {
        Metadata = draft.Builder.Metadata(name),
        Data = values.ToDictionary(each => each.Key, each => Encoding.UTF8.GetBytes(each.Value)),
    };
}
