using System.Globalization;
using Redoubt.Processes;
using Redoubt.Protocol;

namespace Redoubt.Compute.Configuration;

/// <summary>The number of this process among the primaries of its cluster: from the operator's order, or from a file of the pod.</summary>
/// <param name="file">Holds the number, or nothing while the pod is a replica; null: nobody numbers the primaries.</param>
public sealed class PrimaryTurn(string? file, string? cluster)
{
    private long _ordered;

    /// <summary>Takes the number from an order, which arrives before the kubelet has written the file.</summary>
    public void Take(long turn) => Volatile.Write(ref _ordered, turn);

    /// <summary>As whom a process of this name opens the volume now.</summary>
    public WriterId Writer(string name) =>
        cluster is null ? new WriterId(name) : new WriterId(name, Math.Max(Volatile.Read(ref _ordered), Read()), cluster);

    /// <summary>0 while the kubelet swaps the file. Epochs alone then keep writers apart.</summary>
    private long Read() => long.TryParse(TextFile.TryRead(file), CultureInfo.InvariantCulture, out long turn) ? turn : 0;
}
