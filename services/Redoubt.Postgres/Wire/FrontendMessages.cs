namespace Redoubt.Postgres.Wire;

/// <summary>Builds the messages that a client sends (protocol-message-formats.html).</summary>
internal static class FrontendMessages
{
    /// <summary>StartupMessage of protocol 3.0, from names and values in turn.</summary>
    public static byte[] Startup(params ReadOnlySpan<string> parameters)
    {
        var startup = new MessageBuilder().Int32(RequestCodes.Protocol30);
        foreach (string parameter in parameters)
        {
            startup.Text(parameter);
        }

        return startup.Byte('\0').ToArray();
    }

    public static byte[] Query(string sql) => new MessageBuilder('Q').Text(sql).ToArray();

    /// <summary>Puts the type and the length before a finished body.</summary>
    public static byte[] Frame(char type, ReadOnlySpan<byte> body) => new MessageBuilder(type).Bytes(body).ToArray();
}
