using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>Instances and volumes. An instance of CloudNativePG is both a server and a copy of the data, which Redoubt separates.</summary>
internal static class StorageMapping
{
    public const int Copies = 3;

    public static readonly Reason Quorum = Reason.Needless("Every commit is on a quorum of the storage copies.");
    public static readonly Reason NoStreaming = Reason.Needless("Replicas read from storage, and slots survive a failover.");
    public static readonly Reason NoWalVolume = Reason.Needless("Storage keeps the WAL on the volumes of spec.storage.");
    public static readonly Reason NoTablespaces =
        Reason.Unsupported("Redoubt has no volumes for tablespaces. Add their sizes to spec.storage.size.");

    private const int MostReplicas = 15;

    public static void Apply(ClusterDraft draft)
    {
        long replicas = (draft.Old["instances"].TakeNumber() ?? 1) - 1;
        if (replicas is < 0 or > MostReplicas)
        {
            draft.Old["instances"].Refuse(
                $"is out of range, as Redoubt has a primary and up to {MostReplicas} replicas; write for example 3");
        }

        draft.Spec.Put("replicas", replicas);
        var storage = draft.Old["storage"];
        var claim = storage["pvcTemplate"];
        draft.Spec.Put("storage.copies", Copies);
        draft.Spec.Put("storage.size", storage["size"].Take() ?? claim["resources.requests.storage"].Take());
        draft.Spec.Put("storage.storageClassName", storage["storageClass"].Take() ?? claim["storageClassName"].Take());
        draft.Notes.Add(
            $"Storage has {Copies} copies, each on a volume of spec.storage.size that also holds WAL and history. "
            + "Check that size, and write 6 copies now if you want them: the number cannot change later.");

        var own = Reason.Needless("The operator writes its own claims, and expands them in use.");
        Array.ForEach(["accessModes", "volumeMode", "resources", "storageClassName"], field => claim[field].OmitRest(own));
        storage["resizeInUseVolumes"].Omit(own);
        claim.OmitRest(Reason.Unsupported("Redoubt's claims take only a size and a class. Put other settings into a StorageClass."));
        draft.Old["walStorage"].Omit(NoWalVolume);
        draft.Old["tablespaces"].Omit(NoTablespaces);
        OmitReplication(draft.Old);
    }

    private static void OmitReplication(Field old)
    {
        var external = Reason.Unsupported(
            "A standby of your own must be named external_NAME. Write it into the parameter synchronous_standby_names after the cutover.");
        var synchronous = old["postgresql.synchronous"];
        if (synchronous.Mentions("standbyNamesP"))
        {
            synchronous["standbyNamesPre"].Omit(external);
            synchronous["standbyNamesPost"].Omit(external);
        }

        synchronous.OmitRest(Quorum);
        Array.ForEach(["minSyncReplicas", "maxSyncReplicas", "postgresql.syncReplicaElectionConstraint"], path => old[path].Omit(Quorum));
        old["replicationSlots"].Omit(NoStreaming);
    }
}
