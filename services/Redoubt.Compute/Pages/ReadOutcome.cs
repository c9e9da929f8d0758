namespace Redoubt.Compute.Pages;

/// <summary>How a request to a segment has ended.</summary>
public enum ReadOutcome
{
    Answered,

    /// <summary>Another segment has answered first, so the time says nothing of its distance.</summary>
    Overtaken,

    /// <summary>With an error, or after too long a silence.</summary>
    Failed,
}
