using System.Buffers.Binary;
using System.Text;

namespace Redoubt.Storage.Pages;

/// <summary>The row that marks a store as a branch's, which lacks the pages that the branch has not written.</summary>
internal sealed record BranchMark(string PinId, ulong At)
{
    public static readonly byte[] Key = "Mbranch"u8.ToArray();

    /// <summary>Null: the store has no such row.</summary>
    public static BranchMark? Read(PageStore store) => store.Get(Key) is { Length: >= 8 } value
        ? new BranchMark(Encoding.UTF8.GetString(value.AsSpan(8)), BinaryPrimitives.ReadUInt64BigEndian(value))
        : null;

    public byte[] Encode() => [.. StoreKeys.Number(At), .. Encoding.UTF8.GetBytes(PinId)];
}
