using System.Buffers;
using System.Text;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Sessions.State;

/// <summary>
/// Builds requests of the gateway's own, which a backend gets in one write. Each step ends in a ReadyForQuery. Settings are set by
/// FunctionCall, which needs no quoting and leaves the unnamed statement and the query in <c>pg_stat_activity</c> alone.
/// </summary>
internal sealed class RequestBatch
{
    // The OIDs of set_config(name, value, is_local) and current_setting(name, missing_ok), from pg_proc.dat.
    private const int SetConfig = 2078;
    private const int CurrentSetting = 3294;

    private readonly ArrayBufferWriter<byte> _bytes = new();

    public ReadOnlySpan<byte> Bytes => _bytes.WrittenSpan;

    public int Steps { get; private set; }

    /// <summary>Reads <see cref="SessionState.Parameter"/>.</summary>
    public RequestBatch ReadState() => Call(CurrentSetting, SessionState.Parameter, "t");

    /// <summary>Sets a parameter for the session; null resets it.</summary>
    public RequestBatch Set(string name, string? value) => Call(SetConfig, name, value, "f");

    /// <summary>Makes pgshim restore one line of a saved state.</summary>
    public RequestBatch Restore(string line) => Set("redoubt.session_restore", line);

    /// <summary>A Sync, behind a request that changes nothing and whose answer shows where the gateway's own answers begin.</summary>
    public RequestBatch MarkedSync() => Add(new MessageBuilder('C').Bytes("P\0"u8)).Sync();

    /// <summary>Prepares a statement as a Parse message does.</summary>
    public RequestBatch Parse(string name, string text, IReadOnlyList<uint> types) => Add(ParseMessage(name, text, types)).Sync();

    /// <summary>Repeats a client's Parse message.</summary>
    public RequestBatch Parse(ReadOnlySpan<byte> body) => Add(new MessageBuilder('P').Bytes(body)).Sync();

    /// <summary>Drops a prepared statement.</summary>
    public RequestBatch Close(string name) => Add(new MessageBuilder('C').Byte('S').Text(Encoding.Latin1.GetBytes(name))).Sync();

    /// <summary>Runs one command, and leaves no unnamed statement. The extended protocol refuses a text with several.</summary>
    public RequestBatch Run(string command)
    {
        Add(ParseMessage("", command, []));
        Add(new MessageBuilder('B').Bytes(new byte[8])); // unnamed portal and statement, no formats, no parameters
        Add(new MessageBuilder('E').Bytes(new byte[5])); // unnamed portal, no row limit
        return Close("");
    }

    private static MessageBuilder ParseMessage(string name, string text, IReadOnlyList<uint> types)
    {
        var message = new MessageBuilder('P').Text(Encoding.Latin1.GetBytes(name)).Text(Encoding.Latin1.GetBytes(text));
        message.Int16((short)types.Count);
        foreach (uint type in types)
        {
            message.Int32((int)type);
        }

        return message;
    }

    private RequestBatch Sync()
    {
        Steps++;
        return Add(new MessageBuilder('S'));
    }

    // The two zeros ask for the text format, for the arguments and for the result. A length of -1 is a null.
    private RequestBatch Call(int function, params ReadOnlySpan<string?> arguments)
    {
        var message = new MessageBuilder('F').Int32(function).Int16(0).Int16((short)arguments.Length);
        foreach (string? argument in arguments)
        {
            message.Int32(argument?.Length ?? -1).Bytes(Encoding.Latin1.GetBytes(argument ?? ""));
        }

        Steps++;
        return Add(message.Int16(0));
    }

    private RequestBatch Add(MessageBuilder message)
    {
        _bytes.Write(message.ToArray());
        return this;
    }
}
