using Redoubt.Control.Values;

namespace Redoubt.Control.History;

/// <summary>What both command lines advise for a restore to a time or an LSN of a cluster that has no archive.</summary>
public static class WithoutArchive
{
    /// <summary>A sentence with the commands that read that point from the history window.</summary>
    /// <param name="request">Names the command line and the cluster.</param>
    /// <param name="point">An LSN, or a time that is not relative.</param>
    public static string Advice(HistoryRequest request, string point, string database)
    {
        string at = $"--at {UserText.ShellWord(point)}";
        return $"Within the history window, \"{request.Advice($"branch create earlier {at}")}\" gives a branch of that point, and "
            + $"\"{request.Advice($"recover database {UserText.ShellWord(database)} {at} --replace")}\" sets a database back once its "
            + "sessions have ended.";
    }
}
