using System.Text.RegularExpressions;
using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>Client authentication and TLS. A rule that cannot be carried fails the conversion, because the rest would admit more.</summary>
internal static partial class AccessMapping
{
    public static void Apply(ClusterDraft draft)
    {
        foreach (var rule in draft.Old["postgresql.pg_hba"].Items)
        {
            // An item may be a block of several lines.
            foreach (string line in (rule.Take() ?? "").Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
            {
                MapRule(draft, rule, line);
            }
        }

        draft.Old["postgresql.ldap"].Refuse(
            "has no equivalent, and without it PostgreSQL's own passwords would be accepted; "
            + "write a line with the method ldap at the end of spec.postgresql.pg_hba, and remove this field");
        var unused = Reason.Needless("No carried line of pg_hba refers to these.");
        draft.Old["postgresql.pg_ident"].Omit(unused);
        draft.Old["podSelectorRefs"].Omit(unused);
        MapCertificates(draft, draft.Old["certificates"]);
    }

    private static void MapRule(ClusterDraft draft, Field rule, string line)
    {
        string meaning = line.Split('#')[0];
        if (meaning.Length == 0 || LocalPattern().IsMatch(meaning))
        {
            rule.Omit(Reason.Needless("Comments and local lines of pg_hba have no effect. Redoubt trusts the socket inside the pod."));
        }
        else if (meaning.Contains("${podselector:", StringComparison.Ordinal))
        {
            rule.Refuse("selects pods, which Redoubt's pgHBA cannot; write the pods' network, such as 10.244.0.0/16");
        }
        else if (MapPattern().IsMatch(meaning))
        {
            rule.Refuse("needs a map of pg_ident, which Redoubt lacks; name each certificate after its role, and remove map=");
        }
        else if (!RulePattern().IsMatch(line))
        {
            rule.Refuse("is not a line that Redoubt takes; write host, hostssl or hostnossl, then database, user, address and method");
        }
        else
        {
            draft.Spec.Append("postgres.pgHBA", line);
        }
    }

    private static void MapCertificates(ClusterDraft draft, Field certificates)
    {
        // CloudNativePG verifies client certificates with its own CA unless another is named.
        bool verifiesClients = draft.Old["postgresql.pg_hba"].Items.Any(rule => CertificatePattern().IsMatch(rule.Text ?? ""));
        string? clientAuthority = certificates["clientCASecret"].Take();
        if (clientAuthority is null && verifiesClients)
        {
            clientAuthority = draft.Borrow($"{draft.Cluster.Name}-ca");
        }

        draft.Spec.Put("tls.clientCASecretName", clientAuthority);
        draft.Spec.Put("tls.hosts", certificates["serverAltDNSNames"].TakeWhole());
        certificates["replicationTLSSecret"].Omit(StorageMapping.NoStreaming);
        if (certificates["serverTLSSecret"].Take() is { } secret)
        {
            draft.Spec.Put("tls.secretName", secret);
            draft.Notes.Add($"Add the new Services, such as {draft.Name}-rw, to the certificate in the Secret {secret}.");
            certificates["serverCASecret"].Omit(Reason.Needless("Only clients need the CA of your own server certificate."));
        }
        else
        {
            certificates["serverCASecret"].Omit(Reason.Unsupported(
                "Redoubt signs only with its own CA. Name a cert-manager issuer for yours in spec.tls.issuerRef."));
        }
    }

    /// <summary>The rule of the custom resource definition.</summary>
    [GeneratedRegex(@"^(?=.{1,500}\z)(host|hostssl|hostnossl)([ \t]+[^ \t]+){3}[ \t]+.*[^\\]\z")]
    private static partial Regex RulePattern();

    [GeneratedRegex(@"^local\s")]
    private static partial Regex LocalPattern();

    [GeneratedRegex(@"\s""?map=")]
    private static partial Regex MapPattern();

    [GeneratedRegex(@"\s(cert(\s|$)|clientcert=)")]
    private static partial Regex CertificatePattern();
}
