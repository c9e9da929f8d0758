using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Redoubt.Compute.Postgres;

/// <summary>Finds in the server log why a logical replication worker has ended. No view of PostgreSQL shows that.</summary>
internal sealed partial class WorkerErrors
{
    private const int Kept = 32;
    private static readonly TimeSpan Recent = TimeSpan.FromMinutes(1);
    private readonly Queue<(string Origin, string Message)> _errors = new();
    private string? _last;
    private long _lastAt;

    /// <summary>Null when no worker has failed lately. One that keeps failing does so every few seconds.</summary>
    public string? Last => Stopwatch.GetElapsedTime(_lastAt) < Recent ? _last : null;

    /// <summary>Records one log message. Not thread-safe.</summary>
    /// <param name="origin">Text that contains the process ID, such as the default <c>log_line_prefix</c>.</param>
    public void Note(string severity, string origin, string message)
    {
        if (severity == "ERROR")
        {
            _errors.Enqueue((origin, message));
            if (_errors.Count > Kept)
            {
                _errors.Dequeue();
            }
        }
        else if (severity == "LOG" && Exit().Match(message) is { Success: true } exit)
        {
            string pid = exit.Groups[1].Value;
            _last = _errors.LastOrDefault(error => Number().Matches(error.Origin).Any(n => n.Value == pid)).Message ?? Last;
            _lastAt = Stopwatch.GetTimestamp();
        }
    }

    [GeneratedRegex(@"^background worker ""logical replication [a-z ]*worker"" \(PID (\d+)\) exited with exit code 1")]
    private static partial Regex Exit();

    [GeneratedRegex(@"\d+")]
    private static partial Regex Number();
}
