using System.Buffers.Binary;
using System.Text;
using Redoubt.Gateway.Relay;
using Redoubt.Gateway.Sessions.Pooling;
using static Redoubt.Gateway.Relay.Frames;

namespace Redoubt.Gateway.Sessions.Reads;

/// <summary>Finds the first request in a session's held bytes, and what its statements seem to be.</summary>
/// <param name="image">Has the statements that were prepared before the open transaction.</param>
/// <param name="maxBytes">The largest request that may go to a replica.</param>
internal sealed class RequestScanner(SessionImage image, int maxBytes)
{
    private readonly Dictionary<string, StatementHint> _ofRequest = new(StringComparer.Ordinal);
    private readonly Dictionary<string, StatementHint> _ofTransaction = new(StringComparer.Ordinal);
    private readonly HashSet<string> _unexecuted = new(StringComparer.Ordinal);

    public ReadRequest Scan(ReadOnlySpan<byte> held)
    {
        ReadRequest request = default;
        bool hasFlush = false;
        _ofRequest.Clear();
        _unexecuted.Clear();
        for (int at = 0; ;)
        {
            var rest = held[at..];
            long size = rest.Length < MessageTracker.HeaderBytes ? MessageTracker.HeaderBytes
                : 1L + BinaryPrimitives.ReadUInt32BigEndian(rest[1..]);
            char type = rest.IsEmpty ? 'S' : (char)rest[0];
            bool isRoutable = type is 'P' or 'B' or 'D' or 'E' or 'C' or 'H' or 'S' || (type == 'Q' && at == 0);
            if (!isRoutable || size < MessageTracker.HeaderBytes || at + size > maxBytes)
            {
                return request;
            }

            if (size > rest.Length)
            {
                return request with { IsArriving = !hasFlush };
            }

            Note(ref request, type, rest[MessageTracker.HeaderBytes..(int)size]);
            at += (int)size;
            hasFlush |= type == 'H';
            if (type is 'Q' or 'S')
            {
                return request with { Length = at, LeavesPortal = _unexecuted.Count > 0 };
            }
        }
    }

    /// <summary>Remembers the statements of the last scanned request, which has run and left its transaction open.</summary>
    public void KeepStatements()
    {
        foreach (var (name, hint) in _ofRequest)
        {
            _ofTransaction[name] = hint;
        }
    }

    /// <summary>Forgets the transaction's statements when it ends, because the image has them from then on.</summary>
    public void ForgetStatements() => _ofTransaction.Clear();

    private void Note(ref ReadRequest request, char type, ReadOnlySpan<byte> body)
    {
        StatementHint hint;
        switch (type)
        {
            case 'Q':
                hint = StatementHint.Of(TakeString(ref body));
                break;
            case 'P':
                string name = Encoding.Latin1.GetString(TakeString(ref body));
                hint = _ofRequest[name] = StatementHint.Of(TakeString(ref body));
                break;
            case 'B':
                _unexecuted.Add(Encoding.Latin1.GetString(TakeString(ref body)));
                hint = Find(TakeString(ref body));
                break;
            case 'D' when body is [(byte)'S', ..]:
                body = body[1..];
                hint = Find(TakeString(ref body));
                break;
            case 'E' when !_unexecuted.Remove(Encoding.Latin1.GetString(TakeString(ref body))):
                hint = default; // of a portal from an earlier request
                break;
            default:
                return;
        }

        if (type is 'Q' or 'B' or 'E' && !request.Executes)
        {
            request.Executes = true;
            request.RollsBack = hint.Kind == StatementKind.Rollback;
        }

        request.Begins |= hint.Begins;
        request.Ends = hint.Ends;
        request.First ??= hint.Kind;
        request.HasOther |= hint.Kind != StatementKind.Read;
        request.MayRead |= !hint.IsControl;
        request.Shape = HashCode.Combine(request.Shape, hint.Shape);
    }

    private StatementHint Find(ReadOnlySpan<byte> bytes)
    {
        string name = Encoding.Latin1.GetString(bytes);
        if (_ofRequest.TryGetValue(name, out var hint) || _ofTransaction.TryGetValue(name, out hint))
        {
            return hint;
        }

        var definition = image.DefinitionOf(name);
        return StatementHint.Of(TakeString(ref definition));
    }
}
