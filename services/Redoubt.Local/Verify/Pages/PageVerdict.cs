namespace Redoubt.Local.Verify.Pages;

/// <summary>How a page that was made from the WAL relates to the one in a running server's files.</summary>
internal enum PageVerdict
{
    /// <summary>No query can tell them apart.</summary>
    Same,

    Differs,

    /// <summary>The server has handed out values of a sequence that the redone page would hand out again.</summary>
    SequenceBehind,

    /// <summary>The bits of a visibility map differ, and nothing else.</summary>
    MapBitsDiffer,

    /// <summary>Only the redone heap page is marked all-visible.</summary>
    AllVisibleInRedo,

    /// <summary>Only the server's heap page is marked all-visible.</summary>
    AllVisibleOnServer,

    /// <summary>The pages differ only in what the mask of their apparent type hides, but no catalog confirms the type.</summary>
    UnknownRelation,

    /// <summary>An extension's pages differ only between <c>pd_lower</c> and <c>pd_upper</c>, where it may keep data or not.</summary>
    UnknownGap,

    /// <summary>The page belongs to an unfinished index, and an index build logs its pages at the end.</summary>
    NotLoggedYet,
}
