namespace Redoubt.Storage.Pages.Bases;

/// <summary>A base's answer for one page. The default says that the page is absent.</summary>
/// <param name="Answer">Whether the page was made.</param>
/// <param name="Version">The LSN of its last change.</param>
/// <param name="Packed">Its packed form if that is at hand, until the next read; otherwise empty.</param>
internal readonly record struct BasePage(PageAnswer Answer, ulong Version = 0, ReadOnlyMemory<byte> Packed = default);
