namespace Redoubt.Tools.Testing.Budget;

/// <summary>How closely a change concerns a test class. The closest run first.</summary>
internal enum Relevance
{
    /// <summary>The class itself is changed.</summary>
    Changed,

    /// <summary>A file of one of its areas is changed.</summary>
    Touched,

    /// <summary>Neither.</summary>
    Untouched,
}
