namespace Redoubt.Local.Children;

/// <summary>A process's output on disk, bounded: at 16 MiB the file becomes <c>NAME.log.1</c> and a new one begins.</summary>
internal sealed class LogFile(string path) : IDisposable
{
    private const long MaxBytes = 16 << 20;
    private readonly Lock _gate = new();
    private string _path = path;
    private FileStream _file = Open(path);

    /// <summary>Copies a stream of a child to its end.</summary>
    /// <param name="from">The stream.</param>
    /// <param name="onLine">Gets each line too.</param>
    public async Task CopyAsync(StreamReader from, Action<string>? onLine = null)
    {
        while (await from.ReadLineAsync() is { } line)
        {
            Write(System.Text.Encoding.UTF8.GetBytes(line + "\n"));
            onLine?.Invoke(line);
        }
    }

    /// <summary>Adds a line of the supervisor itself.</summary>
    public void Note(string line) => Write(System.Text.Encoding.UTF8.GetBytes($"{DateTime.UtcNow:yyyy-MM-ddTHH:mm:ss.fffZ} supervisor: {line}\n"));

    /// <summary>Goes on under another name, and leaves the present one to another process.</summary>
    public void MoveTo(string other)
    {
        lock (_gate)
        {
            if (File.Exists(_path))
            {
                File.Move(_path, other, overwrite: true);
            }

            _path = other;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _file.Dispose();
        }
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            if (!_file.CanWrite)
            {
                return;
            }

            if (_file.Length > MaxBytes)
            {
                _file.Dispose();
                File.Move(_path, _path + ".1", overwrite: true);
                _file = Open(_path);
            }

            _file.Write(bytes);
            _file.Flush();
        }
    }

    private static FileStream Open(string path) => new(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
}
