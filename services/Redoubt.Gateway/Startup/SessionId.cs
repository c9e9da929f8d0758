using System.Globalization;
using System.Text;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Startup;

/// <summary>The process ID that a session keeps through its moves. pgshim's identity/ids.c chooses it, and shows it as the PID.</summary>
internal static class SessionId
{
    /// <summary>A startup parameter of the gateway, which the backend reports.</summary>
    public const string Parameter = "redoubt.session_id";

    /// <summary>Asks for an ID.</summary>
    public const int New = 1;

    private static readonly byte[] Prefix = Encoding.ASCII.GetBytes(Parameter + '\0');

    /// <summary>The ID that a backend has reported at its login; null for a replication connection, or if moves are off.</summary>
    public static int? In(IEnumerable<Message> greeting) => greeting
        .Where(message => message.Type == 'S' && message.Body.StartsWith(Prefix))
        .Select(message => int.TryParse(message.Body[Prefix.Length..^1], CultureInfo.InvariantCulture, out int id) ? id : (int?)null)
        .FirstOrDefault();
}
