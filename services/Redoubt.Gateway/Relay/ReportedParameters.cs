using System.Text;

namespace Redoubt.Gateway.Relay;

/// <summary>The last ParameterStatus for each parameter, as message bodies: a name, a zero, a value and a zero.</summary>
internal sealed class ReportedParameters
{
    private const int MaxCount = 128;

    private readonly List<byte[]> _bodies = new(16);

    public IReadOnlyList<byte[]> Bodies => _bodies;

    /// <summary>The value of a parameter, whose name must end in a zero byte; null if it was never reported.</summary>
    public string? Find(ReadOnlySpan<byte> name)
    {
        foreach (byte[] body in _bodies)
        {
            if (body.Length > name.Length && body.AsSpan().StartsWith(name))
            {
                return Encoding.UTF8.GetString(body.AsSpan()[name.Length..^1]);
            }
        }

        return null;
    }

    public bool IsNew(byte[] body) => !_bodies.Exists(known => known.AsSpan().SequenceEqual(body));

    /// <returns>Whether the value is new.</returns>
    public bool Set(byte[] body)
    {
        var name = body.AsSpan(0, body.AsSpan().IndexOf((byte)0) + 1);
        for (int i = 0; i < _bodies.Count; i++)
        {
            if (_bodies[i].AsSpan().StartsWith(name))
            {
                bool changed = !_bodies[i].AsSpan().SequenceEqual(body);
                _bodies[i] = body;
                return changed;
            }
        }

        if (_bodies.Count < MaxCount)
        {
            _bodies.Add(body);
        }

        return true;
    }
}
