using System.Text.Json;
using System.Text.RegularExpressions;

namespace Redoubt.Local.Children;

/// <summary>Finds out why a process exits or does not start, from its standard error and exit statuses. Thread-safe.</summary>
internal sealed partial class ExitRecord
{
    /// <summary>A process counts as unable to start after this many exits with the same status, without being ready in between.</summary>
    private const int CrashLoopExits = 3;

    /// <summary>A process killed by signal N has the exit status 128 + N. Signal 6 is SIGABRT.</summary>
    private const int Signalled = 128;
    private const int Abort = 6;
    private readonly Lock _gate = new();
    private string? _error;
    private string? _warning;
    private string? _reason;
    private int _status;
    private int _exits;

    /// <summary>The reason of the last exit; null when the process has been ready since.</summary>
    public string? Reason => Volatile.Read(ref _reason);

    public string? Warning => Volatile.Read(ref _warning);

    /// <summary>Whether the process keeps exiting in the same way.</summary>
    public bool IsCrashLoop => Volatile.Read(ref _exits) >= CrashLoopExits;

    /// <summary>Notes a line of standard error: a log event as text or JSON, or a plain sentence, which counts as an error.</summary>
    public void Read(string line)
    {
        // The rest of a stack trace.
        if (line.Length == 0 || char.IsWhiteSpace(line[0]) || line.StartsWith("---", StringComparison.Ordinal))
        {
            return;
        }

        var (level, message) = Parse(line);
        lock (_gate)
        {
            _error = level is null or "fail" or "crit" or "Error" or "Critical" ? message : _error;
            _warning = level is "warn" or "Warning" ? message : _warning;
        }
    }

    public void Started()
    {
        lock (_gate)
        {
            _error = null;
            _warning = null;
        }
    }

    /// <summary>Records an exit that nobody asked for.</summary>
    public void Exited(int status)
    {
        lock (_gate)
        {
            // A process prints nothing when a signal kills it, so an earlier error is not the reason. Only before SIGABRT does .NET
            // explain.
            _reason = status > Signalled && (status != Signalled + Abort || _error is null)
                ? $"killed by signal {status - Signalled}"
                : _error ?? $"exited with status {status}";
            _exits = status == _status ? _exits + 1 : 1;
            _status = status;
        }
    }

    /// <summary>Forgets earlier exits: the process works, or somebody has intervened.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            _reason = null;
            _warning = null;
            _exits = 0;
        }
    }

    private static (string? Level, string Message) Parse(string line)
    {
        if (TextEvent().Match(line) is { Success: true } text)
        {
            return (text.Groups["level"].Value, text.Groups["message"].Value);
        }

        try
        {
            using var json = line[0] == '{' ? JsonDocument.Parse(line) : null;
            return json is { RootElement: var root }
                && root.TryGetProperty("LogLevel", out var level) && root.TryGetProperty("Message", out var message)
                ? (level.ToString(), message.ToString().Split('\n')[0])
                : (null, line);
        }
        catch (JsonException)
        {
            return (null, line);
        }
    }

    // Matches a log line of the form "2026-01-02 03:04:05.678 warn: Category[12] message".
    [GeneratedRegex(@"^[\d-]+ [\d:.]+ (?<level>[a-z]{4}): \S+\[-?\d+\] (?<message>.*)")]
    private static partial Regex TextEvent();
}
