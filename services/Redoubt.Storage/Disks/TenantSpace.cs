namespace Redoubt.Storage.Disks;

/// <summary>
/// Computes the free space of a tenant in a pool. Its quota acts like a disk of that size, with the same reserve and shares, unless the
/// node's disk is fuller. Thread-safe; it may be called under a ledger's lock.
/// </summary>
/// <param name="quota">Returns the quota in bytes, or 0 if there is none.</param>
internal sealed class TenantSpace(VolumeOptions options, DiskSpace node, Func<long> quota) : DiskSpace(options, static () => null)
{
    /// <summary>The total size of the write buffers of all tenants' root page stores.</summary>
    public const long AllWriteBufferBytes = 4L * NodeOptions.WriteBufferBytes;

    /// <summary>Bytes of the root's log files and temporary files.</summary>
    public Func<long> OtherBytes { get; set; } = static () => 0;

    /// <summary>Returns the bytes of all branches that are not temporary, open or closed.</summary>
    public Func<long> BranchBytes { get; set; } = static () => 0;

    public long Used => StoreBytes + OtherBytes() + BranchBytes();

    public override DiskRoom Room
    {
        get
        {
            var (own, disk) = (base.Room, node.Room);
            var state = own.State > disk.State ? own.State : disk.State;
            return new DiskRoom(Math.Min(own.Total, disk.Total), Math.Min(own.Free, disk.Free), state)
            {
                Reason = state == DiskState.Ample ? null : state == own.State ? Describe(own) : $"the pool's node has its {disk.Message}",
            };
        }
    }

    internal override string? StoreRefusal =>
        IsFarOverQuota ? $"No space left within the quota of {quota() >> 20} MiB: raise the storage size" : null;

    /// <summary>No write fails at the quota, and one short record can copy a whole database.</summary>
    private bool IsFarOverQuota => base.Room is { State: DiskState.Full, Total: var total } && Used / 2 > total;

    internal override SpaceLevel[] Levels(bool isFresh) =>
        quota() is > 0 and long total ? [LevelOf(total, total - Used), .. node.Levels(isFresh)] : node.Levels(isFresh);

    /// <summary>Each epoch has an allowance, so something must also bound a writer that keeps opening epochs.</summary>
    internal override bool? AdmitsWhenFull(bool isFromWriter) => isFromWriter && IsFarOverQuota ? false : null;

    internal override void NoteStore(string volume, int group, long bytes)
    {
        base.NoteStore(volume, group, bytes);
        node.NoteStore(volume, group, bytes);
    }

    internal override void ReleaseForStore() => node.ReleaseForStore();

    internal override void RefillBallast() => node.RefillBallast();

    private protected override (long Total, long Free)? MeasureBytes()
    {
        long total = quota();
        if (total <= 0)
        {
            return null;
        }

        // The branches' bytes are left out, so that they never stop the root. Branches use Levels, which counts both.
        return (total, Math.Max(0, total - StoreBytes - OtherBytes()));
    }

    private static string Describe(DiskRoom room)
    {
        string effect = room.State switch
        {
            DiskState.Low => "",
            DiskState.Tight => ", so tables cannot grow",
            _ => ", so commits wait",
        };
        return $"{room.Free >> 20} MiB of its quota of {room.Total >> 20} MiB are free{effect}: "
            + "raise the storage size, or delete data, snapshots or branches";
    }
}
