using System.Text;

namespace Redoubt.Postgres.Wire;

/// <summary>Writes and reads the message ErrorResponse.</summary>
internal static class ErrorResponse
{
    public static byte[] Fatal(string sqlState, string message) => Build("FATAL", sqlState, message);

    /// <summary>A NoticeResponse, which has the same fields.</summary>
    public static byte[] Warning(string sqlState, string message) => [(byte)'N', .. Build("WARNING", sqlState, message).AsSpan(1)];

    public static byte[] Build(string severity, string sqlState, string message) => new MessageBuilder('E')
        .Byte('S').Text(severity).Byte('V').Text(severity).Byte('C').Text(sqlState).Byte('M').Text(message.Replace('\0', ' '))
        .Byte('\0').ToArray();

    /// <summary>A field of the body of an ErrorResponse or a NoticeResponse, such as C for the SQLSTATE; null when it has none.</summary>
    public static string? Field(ReadOnlySpan<byte> body, char code)
    {
        while (body.IndexOf((byte)0) is > 0 and var end)
        {
            if (body[0] == code)
            {
                return Encoding.UTF8.GetString(body[1..end]);
            }

            body = body[(end + 1)..];
        }

        return null;
    }
}
