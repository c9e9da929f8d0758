using System.Text;

namespace Redoubt.Kubectl.History;

/// <summary>
/// Splits an output of the pod's command at its marks. A mark is a zero byte, a token, a space, some words and a line end. The token is
/// random, so no row can contain it.
/// </summary>
internal sealed class MarkedStream(Stream source, string token)
{
    private readonly byte[] _prefix = Encoding.ASCII.GetBytes($"\0{token} ");
    private readonly byte[] _buffer = new byte[64 * 1024];
    private int _length;

    /// <summary>Passes bytes on as they come, up to the next mark.</summary>
    /// <returns>The mark's words, or null if the stream ends first.</returns>
    public async Task<string?> CopyToMarkAsync(Stream target, CancellationToken cancellation)
    {
        while (true)
        {
            int plain = PlainLength(_buffer.AsSpan(0, _length));
            await target.WriteAsync(_buffer.AsMemory(0, plain), cancellation);
            await target.FlushAsync(cancellation);
            Drop(plain);
            int end = Array.IndexOf(_buffer, (byte)'\n', 0, _length);
            if (end >= 0)
            {
                string words = Encoding.UTF8.GetString(_buffer, _prefix.Length, end - _prefix.Length);
                Drop(end + 1);
                return words;
            }

            int read = await source.ReadAsync(_buffer.AsMemory(_length), cancellation);
            if (read == 0)
            {
                return null;
            }

            _length += read;
        }
    }

    /// <summary>How many bytes come before a mark, or before what may turn out to be one.</summary>
    private int PlainLength(ReadOnlySpan<byte> bytes)
    {
        int mark = bytes.IndexOf(_prefix);
        if (mark >= 0)
        {
            return mark;
        }

        int zero = bytes.LastIndexOf((byte)0);
        return zero >= 0 && _prefix.AsSpan().StartsWith(bytes[zero..]) ? zero : bytes.Length;
    }

    private void Drop(int count)
    {
        _length -= count;
        Array.Copy(_buffer, count, _buffer, 0, _length);
    }
}
