using System.Text;
using Redoubt.Control.Gateway;

namespace Redoubt.Compute.Gateways;

/// <summary>Encodes the gateways' sessions in the form that pgshim's identity/activity.c reads.</summary>
internal static class SessionList
{
    /// <summary>The request code for a list. It takes the place of a <see cref="SessionSignal"/>.</summary>
    public const byte Request = 3;

    /// <param name="isComplete">Whether every gateway has listed its sessions.</param>
    public static byte[] Write(IEnumerable<ListedSession> sessions, bool isComplete)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        foreach (var session in sessions.OrderBy(session => session.ProcessId))
        {
            writer.Write(session.ProcessId);
            writer.Write(session.Port);
            writer.Write(session.BackendPid);
            Array.ForEach([session.Oids, session.LoggedIn, session.TransactionBegan, session.QueryBegan, session.Changed], writer.Write);
            writer.Write((byte)session.Activity);
            writer.Write(session.IsElsewhere);
            writer.Write(session.HasTls);
            writer.Write(Encoding.UTF8.GetBytes($"{session.Database}\0{session.Role}\0{session.Application}\0{session.Address}\0"));
            writer.Write(session.Query.Span);
            writer.Write((byte)0);
        }

        writer.Write(isComplete);
        return bytes.ToArray();
    }
}
