using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion;

/// <summary>The documents of the input that become no part of a new cluster.</summary>
internal static class OtherObjects
{
    public static void Judge(InputObject other)
    {
        if (other.Kind.EndsWith("NetworkPolicy", StringComparison.Ordinal) && GuardsTheOldPods(other.Spec))
        {
            other.Root.Refuse(
                "it restricts who reaches PostgreSQL, and the operator's own policy opens port 5432 to all; "
                + "write the networks into spec.postgresql.pg_hba of the Cluster, and leave this policy out");
        }

        other.Root.Omit(ReasonOf(other));
    }

    private static bool GuardsTheOldPods(Field policy)
    {
        var selector = policy["podSelector"].Exists ? policy["podSelector"] : policy["endpointSelector"];
        bool selectsAll = selector["matchLabels"].Entries.Count == 0 && selector["matchExpressions"].Items.Count == 0;
        bool isForIngress = policy["policyTypes"].Exists ? policy["policyTypes"].Mentions("Ingress") : !IsOnlyForEgress(policy);
        return isForIngress && (selectsAll || selector.Mentions("cnpg.io/"));
    }

    /// <summary>A Cilium policy has no <c>policyTypes</c>. One of Kubernetes without them always restricts ingress.</summary>
    private static bool IsOnlyForEgress(Field policy) => policy["endpointSelector"].Exists && !policy["ingress"].Exists;

    private static Reason ReasonOf(InputObject other) => other switch
    {
        { IsCloudNativePg: true, Kind: "Pooler" or "Database" or "DatabaseRole" or "ScheduledBackup" } =>
            Reason.Unsupported("Their Cluster is not in the files. Add its file with -f."),
        { IsCloudNativePg: true, Kind: "ObjectStore" or "Backup" } =>
            Reason.Needless("No converted cluster archives there, and Redoubt does not read Barman's backups."),
        { IsCloudNativePg: true, Kind: "Publication" or "Subscription" } =>
            Reason.Unsupported("Redoubt has no such resources, and slots and subscriptions stay behind. Use SQL after the cutover."),
        { IsCloudNativePg: true } => Reason.Unsupported("Redoubt has no such resources. Images are named in spec.postgres."),
        { Kind: "" } => Reason.Unrelated("These have no kind, so they are no Kubernetes objects."),
        _ when other.Spec.Mentions("cnpg.io/") => Reason.Unsupported(
            "These refer to CloudNativePG's labels. Write redoubt.dev/cluster, or for a PodMonitor set spec.monitoring.podMonitor."),
        _ => Reason.Unrelated("These are not CloudNativePG's objects. Keep them, and change what names the old Services or Secrets."),
    };
}
