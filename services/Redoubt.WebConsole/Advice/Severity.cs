namespace Redoubt.WebConsole.Advice;

/// <summary>How much a <see cref="Finding"/> matters, the least first.</summary>
internal enum Severity
{
    /// <summary>All is well.</summary>
    Good,

    /// <summary>Something is under way, switched off or not known, and nothing is known to be wrong.</summary>
    Notice,

    /// <summary>The cluster serves, and something needs a look.</summary>
    Warning,

    /// <summary>The cluster does not serve, or soon will not.</summary>
    Critical,
}
