namespace Redoubt.Gateway.Relay;

/// <summary>Follows the record boundaries in the bytes that a TLS stream has read (RFC 8446, section 5.1).</summary>
internal sealed class TlsFraming
{
    private const int HeaderLength = 5;

    private int _header;
    private int _body;

    /// <summary>Whether the bytes so far are whole records.</summary>
    public bool IsAtBoundary => _header == 0;

    public void Note(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            int taken = 1;
            if (_header < HeaderLength)
            {
                // The length is the header's last two bytes.
                _body = (ushort)((_body << 8) | bytes[0]);
                _header++;
            }
            else
            {
                taken = Math.Min(_body, bytes.Length);
                _body -= taken;
            }

            _header = _header == HeaderLength && _body == 0 ? 0 : _header;
            bytes = bytes[taken..];
        }
    }
}
