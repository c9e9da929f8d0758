namespace Redoubt.Protocol;

/// <summary>Says which releases' programs can run beside this one's. Data stored by any release can be opened.</summary>
public static class Releases
{
    public const string Oldest = "0.4.0";

    /// <summary>Why an older process is refused, as a clause that begins with its name.</summary>
    public static string TooOld(string process) => $"{process} runs a release before {Oldest}; upgrade it to {Oldest} first";
}
