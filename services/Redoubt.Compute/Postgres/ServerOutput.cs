using System.Text;
using System.Text.Json;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// Passes on what PostgreSQL writes, and keeps the last line that says why it ends. Without a log of their own its lines go to standard error as they are; with one,
/// which is there when logs are JSON, each message is one entry in it.
/// </summary>
/// <param name="log">The log; null: standard error.</param>
public sealed class ServerOutput(ILogger? log = null)
{
    /// <summary>Of a line that is only looked at.</summary>
    private const int LongestPassed = 4096;

    /// <summary>Of a line that becomes an entry: a statement may be long; a longer one is cut, and no JSON any more.</summary>
    private const int LongestEntry = 16 << 20;
    private static readonly TimeSpan EndPatience = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan CleanEndPatience = TimeSpan.FromSeconds(3);
    private readonly List<Thread> _threads = [];
    private readonly Lock _noting = new();
    private volatile string? _reason;

    /// <summary>
    /// The last PANIC, or how a process of the server ended, or, before it served anybody, the last FATAL (later each refused client makes one); null when
    /// there is none.
    /// </summary>
    public string? Reason => _reason;

    /// <summary>Set when it begins to serve.</summary>
    public bool IsServing { get; set; }

    /// <summary>What is left out.</summary>
    internal RoutineMessages Routine { get; init; } = new();

    /// <summary>Why logical replication workers end.</summary>
    internal WorkerErrors WorkerErrors { get; } = new();

    /// <summary>Takes the sentence with which pgshim turns a feature off (checks.c).</summary>
    internal Action<string>? FeatureDisabled { get; init; }

    /// <summary>Begins.</summary>
    /// <param name="error">The server's standard error.</param>
    /// <param name="pipes">Of its logging collector, when it has one.</param>
    public void Follow(Stream error, LogPipes? pipes)
    {
        Start("postgres output", () => error, Plain);
        if (pipes is not null)
        {
            Start("postgres log", pipes.OpenMessages, Message);
            Start("postgres log, the rest", pipes.OpenRest, Plain);
        }
    }

    /// <summary>Waits until all that a server that has ended wrote was read. A process of it that lingers keeps nobody waiting for long.</summary>
    /// <param name="isClean">It has waited for its children, so what is left is the reading of its last lines.</param>
    public void WaitForEnd(bool isClean)
    {
        long end = Environment.TickCount64 + (long)(isClean ? CleanEndPatience : EndPatience).TotalMilliseconds;
        foreach (var thread in _threads)
        {
            thread.Join((int)Math.Max(0, end - Environment.TickCount64));
        }
    }

    private void Start(string name, Func<Stream> open, Action<ReadOnlyMemory<byte>> take)
    {
        var thread = new Thread(() => Read(open, take)) { Name = name, IsBackground = true };
        _threads.Add(thread);
        thread.Start();
    }

    private void Read(Func<Stream> open, Action<ReadOnlyMemory<byte>> take)
    {
        byte[] buffer = new byte[1 << 16];
        var line = new MemoryStream();
        using var to = log is null ? Console.OpenStandardError() : Stream.Null;
        try
        {
            using var from = open();
            for (int n; (n = from.Read(buffer)) > 0;)
            {
                Split(buffer.AsSpan(0, n), line, take);
                if (log is null)
                {
                    Routine.Copy(buffer.AsSpan(0, n), to);
                }
            }

            if (line.Length > 0)
            {
                take(Bytes(line));
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // Nobody reads the agent's own output any more, or the server is gone.
        }
    }

    private void Split(ReadOnlySpan<byte> bytes, MemoryStream line, Action<ReadOnlyMemory<byte>> take)
    {
        int longest = log is null ? LongestPassed : LongestEntry;
        while (!bytes.IsEmpty)
        {
            int end = bytes.IndexOf((byte)'\n');
            var part = end < 0 ? bytes : bytes[..end];
            line.Write(part[..(int)Math.Min(part.Length, longest - line.Length)]);
            if (end < 0)
            {
                return;
            }

            take(Bytes(line));
            line.SetLength(0);
            bytes = bytes[(end + 1)..];
        }
    }

    private static ReadOnlyMemory<byte> Bytes(MemoryStream line) => line.GetBuffer().AsMemory(0, (int)line.Length);

    /// <summary>A line of standard error.</summary>
    private void Plain(ReadOnlyMemory<byte> line)
    {
        if (log is not null && !line.Span.TrimEnd((byte)'\r').IsEmpty && !Routine.Omits(Encoding.UTF8.GetString(line.Span)))
        {
            Tell(ServerMessage.Plain(Encoding.UTF8.GetString(line.Span)));
        }

        // No line of a client's making begins so: PostgreSQL puts a severity before a message, and a tab before its further lines.
        var shimWarning = "pgshim: WARNING:  "u8;
        if (line.Span.StartsWith(shimWarning))
        {
            FeatureDisabled?.Invoke(Encoding.UTF8.GetString(line.Span[shimWarning.Length..]));
        }

        foreach (string severity in (string[])["PANIC", "FATAL", "LOG", "ERROR"])
        {
            int at = line.Span.IndexOf(Encoding.ASCII.GetBytes(severity + ":  "));
            if (at >= 0)
            {
                Note(severity, Encoding.UTF8.GetString(line.Span[..at]), Encoding.UTF8.GetString(line.Span[(at + severity.Length + 3)..]));
                return;
            }
        }
    }

    /// <summary>A line of jsonlog.</summary>
    private void Message(ReadOnlyMemory<byte> line)
    {
        try
        {
            var message = ServerMessage.Parse(line.Span);
            if (!Routine.Omits(message.Severity, message.ToString()))
            {
                Tell(message);
            }

            Note(message.Severity, $"{message.FirstOrDefault(field => field.Key == "pid").Value}", message.ToString());
        }
        catch (JsonException)
        {
            Plain(line);
        }
    }

    /// <summary>Gives the agent's <see cref="Reason"/> for a kill, of which PostgreSQL can say nothing.</summary>
    internal void NoteKill(string reason) => _reason = reason;

    private void Tell(ServerMessage message) => log!.Log(message.Level, default, message, null, static (m, _) => m.ToString());

    private void Note(string severity, string origin, string message)
    {
        bool isReason = severity == "PANIC" || (severity == "FATAL" && !IsServing)
            || (severity == "LOG" && message.Contains(" process (PID ", StringComparison.Ordinal)
                && (message.Contains(") was terminated by signal ", StringComparison.Ordinal) || message.Contains(") exited with exit code ", StringComparison.Ordinal)));
        lock (_noting)
        {
            WorkerErrors.Note(severity, origin, message);

            // What follows from a reason is no other: a start-up process that ends makes the postmaster say so.
            if (isReason && (_reason is null || severity != "LOG"))
            {
                _reason = $"{severity}: {message}";
            }
        }
    }
}
