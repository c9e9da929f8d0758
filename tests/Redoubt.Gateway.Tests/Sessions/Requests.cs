using System.Text;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Sessions;

/// <summary>A client's messages, and what tests ask of the answers.</summary>
internal static class Requests
{
    public static byte[] Sync => new MessageBuilder('S').ToArray();

    public static byte[] Flush => new MessageBuilder('H').ToArray();

    public static byte[] Terminate => new MessageBuilder('X').ToArray();

    public static byte[] CopyDone => new MessageBuilder('c').ToArray();

    public static byte[] Execute => new MessageBuilder('E').Text("").Int32(0).ToArray();

    public static byte[] Query(string sql) => new MessageBuilder('Q').Text(sql).ToArray();

    public static byte[] Parse(string sql, string name = "") => new MessageBuilder('P').Text(name).Text(sql).Int16(0).ToArray();

    public static byte[] Bind(string name = "") => new MessageBuilder('B').Text("").Text(name).Int16(0).Int16(0).Int16(0).ToArray();

    public static byte[] Describe(string name) => new MessageBuilder('D').Byte('S').Text(name).ToArray();

    public static byte[] Close(string name = "") => new MessageBuilder('C').Byte('S').Text(name).ToArray();

    public static byte[] CopyData(string text) => new MessageBuilder('d').Bytes(Encoding.UTF8.GetBytes(text)).ToArray();

    /// <summary>Sends messages, and returns the answers up to the next ReadyForQuery.</summary>
    public static async Task<List<Message>> AskAsync(this RawClient client, params byte[][] messages)
    {
        await client.SendAsync(messages);
        return await client.ReadUntilReadyAsync();
    }

    /// <summary>The first error's SQLSTATE, or else the value of the first row, which has one column.</summary>
    public static async Task<string?> OutcomeAsync(this RawClient client, params byte[][] messages)
    {
        var answers = await client.AskAsync(messages);
        return RawClient.ErrorOf(answers)
            ?? answers.Where(m => m.Type == 'D').Select(row => Encoding.UTF8.GetString(row.Body[6..])).FirstOrDefault();
    }

    public static string Types(this IEnumerable<Message> messages) => string.Concat(messages.Select(message => message.Type));
}
