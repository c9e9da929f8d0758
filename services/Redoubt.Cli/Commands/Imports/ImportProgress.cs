using System.Diagnostics;
using Redoubt.Control.Imports;
using Redoubt.Local.Clusters;
using Redoubt.Local.Imports;

namespace Redoubt.Cli.Commands.Imports;

/// <summary>Shows an import's progress: one changing line on a terminal, or a new line every few seconds in a file.</summary>
internal sealed class ImportProgress : IDisposable
{
    private const string ClearLine = "\r\e[K";
    private static readonly TimeSpan QuietStart = TimeSpan.FromSeconds(2), LineEvery = TimeSpan.FromSeconds(5);
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private TimeSpan _next = QuietStart;
    private string? _last;

    public static async Task<T> ShowAsync<T>(ClusterPaths paths, Func<ImportClient, Task<T>> work)
    {
        using var progress = new ImportProgress();
        return await work(new ImportClient(paths, progress.Show));
    }

    private void Show(ImportStatus status)
    {
        string line = status.Progress().ReplaceLineEndings(" ");
        if (line == _last || _clock.Elapsed < _next)
        {
            return;
        }

        _last = line;
        if (Console.IsErrorRedirected)
        {
            _next = _clock.Elapsed + LineEvery;
            Console.WriteLine(line);
        }
        else
        {
            Console.Error.Write($"{ClearLine}{line[..Math.Min(line.Length, Math.Max(40, Console.WindowWidth - 1))]}\r");
        }
    }

    public void Dispose() => Console.Error.Write(_last is null || Console.IsErrorRedirected ? "" : ClearLine);
}
