using System.Text;

namespace Redoubt.Compute.Postgres;

/// <summary>Recognizes what PostgreSQL logs at every start and clean stop, so that a wake and a sleep can omit it.</summary>
internal sealed class RoutineMessages
{
    private const string Ready = "database system is ready to accept connections";

    private static readonly string[] OfStart =
    [
        "starting PostgreSQL ", "listening on ", "database system was shut down at ", "redirecting log output to ",
        "ending log output to stderr", "Future log output will ", "skipping missing configuration file ", Ready,
    ];

    private static readonly string[] OfStop =
    [
        "received fast shutdown request", "aborting any active transactions", "background worker \"logical replication launcher\" ",
        "shutting down", "checkpoint starting: shutdown ", "checkpoint complete: ", "database system is shut down",
    ];

    /// <summary>Whether start messages are omitted. It resets itself at the "ready to accept connections" message.</summary>
    public bool OmitsStart { get; set; }

    public bool OmitsStop { get; set; }

    public bool Omits(string severity, string message)
    {
        bool isOmitted = severity is "LOG" or "HINT" && ((OmitsStart && IsIn(OfStart)) || (OmitsStop && IsIn(OfStop)));
        OmitsStart &= !message.StartsWith(Ready, StringComparison.Ordinal);
        return isOmitted;

        bool IsIn(string[] routine) => Array.Exists(routine, start => message.StartsWith(start, StringComparison.Ordinal));
    }

    /// <summary>Copies a piece of PostgreSQL's standard error to a stream, without the omitted lines.</summary>
    public void Copy(ReadOnlySpan<byte> output, Stream to)
    {
        while ((OmitsStart || OmitsStop) && output.IndexOf((byte)'\n') + 1 is > 0 and var length)
        {
            if (!Omits(Encoding.UTF8.GetString(output[..length])))
            {
                to.Write(output[..length]);
            }

            output = output[length..];
        }

        to.Write(output);
    }

    public bool Omits(string line) => (OmitsStart || OmitsStop) && line.Split(":  ", 2) is [var head, var message]
        && Omits(head.EndsWith("LOG", StringComparison.Ordinal) ? "LOG" : head[Math.Max(0, head.Length - 4)..], message);
}
