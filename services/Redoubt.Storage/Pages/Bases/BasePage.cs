namespace Redoubt.Storage.Pages.Bases;

/// <summary>The result of reading one page from a base. The default value means that the page is absent.</summary>
/// <param name="Version">The LSN of its last change.</param>
/// <param name="Packed">Its packed form if that is at hand, until the next read; otherwise empty.</param>
internal readonly record struct BasePage(PageAnswer Answer, ulong Version = 0, ReadOnlyMemory<byte> Packed = default);
