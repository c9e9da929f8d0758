using System.Text;
using System.Text.RegularExpressions;

namespace Redoubt.Local.Children;

/// <summary>Reads the log of one process line by line: first <c>NAME.log.1</c>, then <c>NAME.log</c>, following rotations.</summary>
/// <param name="path">The current file, <c>NAME.log</c>.</param>
internal sealed partial class LogReader(string path) : IDisposable
{
    private readonly StringBuilder _unfinished = new();
    private StreamReader? _reader = Open(path + ".1") ?? Open(path);
    private string _time = "";

    /// <summary>The lines since the last call, each with its timestamp for sorting. A line without one gets the previous line's.</summary>
    /// <param name="final">Whether a last line without its line break counts too.</param>
    public IEnumerable<(string Time, string Text)> Read(bool final)
    {
        for (_reader ??= Open(path); _reader is not null; _reader = Open(path))
        {
            // Checked before reading: a rotated file no longer grows, so reading it to its end afterwards misses nothing.
            bool replaced = IsReplaced((FileStream)_reader.BaseStream);
            for (int next; (next = _reader.Read()) >= 0;)
            {
                if (next == '\n')
                {
                    yield return TakeLine();
                }
                else
                {
                    _unfinished.Append((char)next);
                }
            }

            if (!replaced)
            {
                break;
            }

            _reader.Dispose();
        }

        if (final && _unfinished.Length > 0)
        {
            yield return TakeLine();
        }
    }

    public void Dispose() => _reader?.Dispose();

    private static StreamReader? Open(string file)
    {
        try
        {
            return new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Whether the open file has been renamed or deleted; the kernel's link for a descriptor follows both.</summary>
    private bool IsReplaced(FileStream file) =>
        Path.GetFileName(new FileInfo($"/proc/self/fd/{file.SafeFileHandle.DangerousGetHandle()}").LinkTarget) is var name
        && (name == Path.GetFileName(path) + ".1" || name?.EndsWith(" (deleted)", StringComparison.Ordinal) == true);

    private (string Time, string Text) TakeLine()
    {
        string line = _unfinished.ToString();
        _unfinished.Clear();
        _time = Time().Match(line) is { Success: true } time ? time.Value.Replace('T', ' ') : _time;
        return (_time, line);
    }

    // Matches a date and time, such as 2026-01-02 03:04:05.678, at most 20 characters from the start of the line.
    [GeneratedRegex(@"(?<=^.{0,20})[0-9]{4}-[0-9]{2}-[0-9]{2}[T ][0-9:]{8}(\.[0-9]+)?")]
    private static partial Regex Time();
}
