namespace Redoubt.Storage.Pages;

/// <summary>Keeps the page store of a branch's parent open until it is disposed.</summary>
/// <param name="At">LSN of the branch's pin.</param>
internal readonly record struct ParentLease(PageStore Store, int Generation, ulong At) : IDisposable
{
    public void Dispose() => Store.Release();
}
