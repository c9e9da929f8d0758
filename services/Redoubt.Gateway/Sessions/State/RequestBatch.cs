using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Sessions.State;

/// <summary>
/// Builds requests of the gateway's own, which a backend gets in one write. Each step ends in a ReadyForQuery. Settings are set by
/// FunctionCall, which needs no quoting and leaves the unnamed statement and the query in <c>pg_stat_activity</c> alone.
/// </summary>
internal sealed class RequestBatch
{
    // pg_proc.dat
    private const uint SetConfig = 2078;
    private const uint CurrentSetting = 3294;

    private readonly ArrayBufferWriter<byte> _bytes = new();
    private readonly ArrayBufferWriter<byte> _body = new();

    public ReadOnlySpan<byte> Bytes => _bytes.WrittenSpan;

    public int Steps { get; private set; }

    /// <summary>Reads <see cref="SessionState.Parameter"/>.</summary>
    public RequestBatch ReadState() => Call(CurrentSetting, SessionState.Parameter, "t");

    /// <summary>Sets a parameter for the session; null resets it.</summary>
    public RequestBatch Set(string name, string? value) => Call(SetConfig, name, value, "f");

    /// <summary>Makes pgshim restore one line of a saved state.</summary>
    public RequestBatch Restore(string line) => Set("redoubt.session_restore", line);

    /// <summary>A Sync, behind a request that changes nothing and whose answer shows where the gateway's own answers begin.</summary>
    public RequestBatch MarkedSync()
    {
        _body.Write("P\0"u8);
        End('C');
        return Sync();
    }

    /// <summary>Prepares a statement as a Parse message does.</summary>
    public RequestBatch Parse(string name, string text, IReadOnlyList<uint> types)
    {
        WriteParse(name, text, types);
        return Sync();
    }

    /// <summary>Repeats a client's Parse message.</summary>
    public RequestBatch Parse(ReadOnlySpan<byte> body)
    {
        _body.Write(body);
        End('P');
        return Sync();
    }

    /// <summary>Drops a prepared statement.</summary>
    public RequestBatch Close(string name)
    {
        Encoding.Latin1.GetBytes($"S{name}\0", _body);
        End('C');
        return Sync();
    }

    /// <summary>Runs one command, and leaves no unnamed statement. The extended protocol refuses a text with several.</summary>
    public RequestBatch Run(string command)
    {
        WriteParse("", command, []);
        _body.Write(new byte[8]); // unnamed portal and statement, no formats, no parameters
        End('B');
        _body.Write(new byte[5]); // unnamed portal, no row limit
        End('E');
        _body.Write("S\0"u8);
        End('C');
        return Sync();
    }

    private RequestBatch Sync()
    {
        End('S');
        Steps++;
        return this;
    }

    private RequestBatch Call(uint function, params ReadOnlySpan<string?> arguments)
    {
        WriteInt32(function);
        WriteInt16(0);
        WriteInt16(arguments.Length);
        foreach (string? argument in arguments)
        {
            WriteInt32(argument is null ? uint.MaxValue : (uint)argument.Length);
            Encoding.Latin1.GetBytes(argument, _body);
        }

        WriteInt16(0);
        End('F');
        Steps++;
        return this;
    }

    private void WriteParse(string name, string text, IReadOnlyList<uint> types)
    {
        Encoding.Latin1.GetBytes($"{name}\0{text}\0", _body);
        WriteInt16(types.Count);
        foreach (uint type in types)
        {
            WriteInt32(type);
        }

        End('P');
    }

    private void WriteInt16(int value)
    {
        BinaryPrimitives.WriteUInt16BigEndian(_body.GetSpan(sizeof(ushort)), (ushort)value);
        _body.Advance(sizeof(ushort));
    }

    private void WriteInt32(uint value)
    {
        BinaryPrimitives.WriteUInt32BigEndian(_body.GetSpan(sizeof(uint)), value);
        _body.Advance(sizeof(uint));
    }

    private void End(char type)
    {
        _bytes.Write(new MessageBuilder(type).Bytes(_body.WrittenSpan).ToArray());
        _body.ResetWrittenCount();
    }
}
