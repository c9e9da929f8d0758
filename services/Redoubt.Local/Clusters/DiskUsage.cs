using System.Globalization;
using Redoubt.Local.Toolchain;

namespace Redoubt.Local.Clusters;

/// <summary>The space that folders take on disk.</summary>
internal static class DiskUsage
{
    /// <summary>Their total in bytes; null if du gives none. A file that goes meanwhile makes du fail, but it still prints it.</summary>
    public static async Task<long?> OfAsync(IEnumerable<string> folders, CancellationToken cancellation)
    {
        var du = await Tool.RunAsync(Tool.Require("du", "apt-get install coreutils"), ["-skHc", .. folders], cancellation: cancellation);
        string total = du.Output.TrimEnd().Split('\n')[^1];
        return long.TryParse(total.Split('\t')[0], CultureInfo.InvariantCulture, out long kibibytes) ? kibibytes << 10 : null;
    }
}
