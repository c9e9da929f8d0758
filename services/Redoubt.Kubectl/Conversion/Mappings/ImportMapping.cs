using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>The import from the running cluster, and the superuser that it needs.</summary>
internal static class ImportMapping
{
    private static readonly Reason Origin = Reason.Needless("These tell where the old cluster's data came from. The import copies it.");

    public static void Apply(ClusterDraft draft)
    {
        RefuseReplica(draft);
        draft.Old["externalClusters"].Omit(Origin);
        draft.Old["bootstrap.recovery"].OmitRest(Origin);
        draft.Old["bootstrap.pg_basebackup"].OmitRest(Origin);
        draft.Old["bootstrap.initdb.import"].Omit(Origin);
        draft.Old["replica"].Omit(Origin);

        // Only the Secret that CloudNativePG generates has a URI. The user's own has a name and a password.
        string? ownSecret = draft.Old["superuserSecret.name"].Take();
        string secret = ownSecret ?? draft.Borrow($"{draft.Cluster.Name}-superuser");
        string withUri = ownSecret is null ? secret : $"{draft.Name}-import";
        draft.Spec.Put("bootstrap.import.secretName", withUri);
        if (draft.Old["enableSuperuserAccess"].TakeFlag() == true)
        {
            draft.Spec.Put("superuserSecret.name", secret);
        }
        else
        {
            draft.Notes.Add("The import logs in as postgres. Set enableSuperuserAccess: true in the old Cluster first.");
            draft.Notes.Add($"In the new cluster postgres always has a password, a generated one in the Secret {draft.Name}-superuser.");
            draft.Old["superuserSecret"].Omit(Reason.Needless("This has no effect without enableSuperuserAccess."));
        }

        if (ownSecret is not null)
        {
            string inNamespace = draft.Cluster.Namespace is { } space ? $" -n {space}" : "";
            draft.Notes.Add(
                $"The import needs a URI. Create it with the password in the Secret {secret}: kubectl create secret generic {withUri}"
                + $"{inNamespace} --from-literal=uri='host={draft.Cluster.Name}-rw user=postgres sslmode=require password=PASSWORD'");
        }
    }

    private static void RefuseReplica(ClusterDraft draft)
    {
        var replica = draft.Old["replica"];
        string self = replica["self"].Take() ?? draft.Cluster.Name;
        if (replica["enabled"].TakeFlag() ?? (replica["primary"].Take() ?? self) != self)
        {
            replica.Refuse(
                "makes it a replica cluster, and an import needs a primary; convert the primary, and give that a standby cluster");
        }
    }
}
