using System.Globalization;

namespace Redoubt.Storage.Disks;

/// <summary>The room on a disk at a moment.</summary>
/// <param name="Total">Bytes of the file system.</param>
/// <param name="Free">Bytes of it that can still be written, the ballast included.</param>
/// <param name="State">What that allows.</param>
public readonly record struct DiskRoom(long Total, long Free, DiskState State)
{
    /// <summary>Of a branch or a tenant: what to say in place of the file system's figures.</summary>
    internal string? Reason { get; init; }

    /// <summary>One sentence for people; empty while there is room.</summary>
    public string Message => Reason ?? State switch
    {
        DiskState.Low => $"volume {Used} full ({Mib(Free)} of {Mib(Total)} are free): expand it or delete data",
        DiskState.Tight => $"volume {Used} full ({Mib(Free)} of {Mib(Total)} are free): tables cannot grow until it is expanded or data is deleted",
        DiskState.Full => $"volume full ({Mib(Free)} of {Mib(Total)} are free): commits wait here until it is expanded or data is deleted"
            + "; to DROP or TRUNCATE, stop the clients and restart the compute",
        _ => "",
    };

    private string Used => Total <= 0 ? "0 %" : string.Create(CultureInfo.InvariantCulture, $"{100 * (Total - Free) / Total} %");

    private static string Mib(long bytes) => string.Create(CultureInfo.InvariantCulture, $"{bytes >> 20} MiB");
}
