namespace Redoubt.Storage.Pages;

/// <summary>What a read of one page has found.</summary>
internal enum PageAnswer
{
    /// <summary>The page has no version at the read point, so it reads as zeros.</summary>
    Absent,

    Page,

    /// <summary>The answer depends on a page of a remote base. Leave the view, fetch the page, and read again.</summary>
    NeedsBase,
}
