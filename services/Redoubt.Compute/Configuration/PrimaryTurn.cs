using System.Globalization;
using Redoubt.Processes;
using Redoubt.Protocol;

namespace Redoubt.Compute.Configuration;

/// <summary>This process's sequence number among its cluster's primaries. It comes from the operator's order or a pod file.</summary>
/// <param name="file">Holds the number, or nothing while the pod is a replica; null: nobody numbers the primaries.</param>
public sealed class PrimaryTurn(string? file, string? cluster)
{
    private long _ordered;

    /// <summary>Takes the number from an order, which arrives before the kubelet has written the file.</summary>
    public void Take(long turn) => Volatile.Write(ref _ordered, turn);

    /// <summary>The identity under which a process of this name opens the volume now.</summary>
    public WriterId Writer(string name) =>
        cluster is null ? new WriterId(name) : new WriterId(name, Math.Max(Volatile.Read(ref _ordered), Read()), cluster);

    /// <summary>Returns 0 while the kubelet swaps the file. Epochs alone then keep writers apart.</summary>
    private long Read() => long.TryParse(TextFile.TryRead(file), CultureInfo.InvariantCulture, out long turn) ? turn : 0;
}
