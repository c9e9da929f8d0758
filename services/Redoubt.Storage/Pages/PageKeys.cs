using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>Page keys as requests and chunks carry them.</summary>
internal static class PageKeys
{
    public static byte[] Encode(params ReadOnlySpan<PageKey> keys)
    {
        var encoded = new byte[keys.Length * PageKey.EncodedLength];
        for (int i = 0; i < keys.Length; i++)
        {
            keys[i].Write(encoded.AsSpan(i * PageKey.EncodedLength));
        }

        return encoded;
    }
}
