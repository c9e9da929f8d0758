namespace Redoubt.Protocol;

/// <summary>Which releases' programs can run beside this one's. Stored data of every release opens.</summary>
public static class Releases
{
    /// <summary>The oldest such release.</summary>
    public const string Oldest = "0.4.0";

    /// <summary>Why an older process is refused, as a clause that begins with its name.</summary>
    public static string TooOld(string process) => $"{process} runs a release before {Oldest}; upgrade it to {Oldest} first";
}
