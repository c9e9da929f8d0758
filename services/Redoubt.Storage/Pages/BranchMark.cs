using System.Text;

namespace Redoubt.Storage.Pages;

/// <summary>The row by which a store says that it is a branch's, and lacks the pages that the branch has not written.</summary>
internal static class BranchMark
{
    public static readonly byte[] Key = "Mbranch"u8.ToArray();

    public static byte[] Value(string pinId) => Encoding.UTF8.GetBytes(pinId);

    /// <summary>Id of the parent's pin; null: the store has no such row.</summary>
    public static string? Read(PageStore store) => store.Get(Key) is { } value ? Encoding.UTF8.GetString(value) : null;
}
