using System.CommandLine;

namespace Redoubt.CommandLine;

/// <summary>A top-level command, with its heading and its summary on the first page of help.</summary>
internal sealed record Listing(string Topic, string Brief, Command Command)
{
    public const string Clusters = "Clusters", Undo = "Branch and undo", Backup = "Back up and move data";
    public const string Availability = "High availability", Tools = "Tools";

    /// <summary>In the order of the page.</summary>
    public static readonly string[] Topics = [Clusters, Undo, Backup, Availability, Tools];
}
