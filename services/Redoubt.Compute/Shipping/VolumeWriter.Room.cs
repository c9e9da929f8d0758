namespace Redoubt.Compute.Shipping;

/// <summary>Room on the disks of storage: while too few copies of a group have any, relations do not grow, so that what deletes gets through.</summary>
public sealed partial class VolumeWriter
{
    private bool _mayGrow = true;

    /// <summary>Called when relations may not grow any more (false), and when they may again.</summary>
    public Action<bool>? RoomChanged { get; set; }

    /// <summary>False while fewer copies of a group than a write quorum have room, or fewer than two holders of a shard.</summary>
    public bool MayGrow => Volatile.Read(ref _mayGrow);

    private void WatchRoom()
    {
        bool mayGrow = _streams.All(g => g.Count(s => s.IsConnected && s.IsTight) <= _shape.Copies - _shape.WriteQuorum) && _holders.HaveRoom;
        if (mayGrow != _mayGrow)
        {
            Volatile.Write(ref _mayGrow, mayGrow);
            RoomChanged?.Invoke(mayGrow);
        }
    }
}
