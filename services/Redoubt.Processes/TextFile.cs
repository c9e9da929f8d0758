namespace Redoubt.Processes;

/// <summary>Reads small files that may vanish at any time: those of <c>/proc</c>, and those that the kubelet swaps.</summary>
public static class TextFile
{
    /// <summary>Null when there is no such file, or it cannot be read now.</summary>
    public static string? TryRead(string? path)
    {
        try
        {
            // Some callers poll for a missing file, and an exception costs far more than this check.
            return File.Exists(path) ? File.ReadAllText(path) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
