namespace Redoubt.Archive.Stores;

/// <summary>Objects into memory.</summary>
internal static class StoreReads
{
    /// <summary>Reads as many bytes as there are said to be, into an array that is free when they fit.</summary>
    /// <exception cref="IOException">There are fewer, or more than an array takes.</exception>
    public static async Task<ArraySegment<byte>> ReadAsync(Stream from, long length, byte[]? spare, CancellationToken cancellation, Action? progress = null)
    {
        if (length < 0 || length > Array.MaxLength)
        {
            throw new IOException($"an object of {length} bytes");
        }

        var bytes = new ArraySegment<byte>(spare?.Length >= length ? spare : GC.AllocateUninitializedArray<byte>((int)length), 0, (int)length);
        for (int read = 0; read < bytes.Count;)
        {
            progress?.Invoke();
            read += await from.ReadAtLeastAsync(bytes[read..], 1, throwOnEndOfStream: true, cancellation).ConfigureAwait(false);
        }

        return bytes;
    }
}
