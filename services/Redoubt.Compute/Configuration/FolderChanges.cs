using Redoubt.Processes;

namespace Redoubt.Compute.Configuration;

/// <summary>Signals changes to the folders of some files. A Kubernetes volume changes its files by renaming a link there.</summary>
internal sealed class FolderChanges : IDisposable
{
    private readonly List<FileSystemWatcher> _watchers = [];
    private readonly ChangeSignal _signal = new();

    public FolderChanges(IEnumerable<string> files)
    {
        try
        {
            foreach (string folder in files.Select(file => Path.GetDirectoryName(Path.GetFullPath(file))!).Distinct())
            {
                var watcher = new FileSystemWatcher(folder);
                _watchers.Add(watcher);
                watcher.Created += Raise;
                watcher.Changed += Raise;
                watcher.Renamed += Raise;
                watcher.Error += Fail;
                watcher.EnableRaisingEvents = true;
            }
        }
        catch (Exception e) when (e is IOException or ArgumentException or UnauthorizedAccessException)
        {
            // The folder is missing, or the user has no inotify instance left.
            IsBlind = true;
        }
    }

    /// <summary>True when changes may go unnoticed, so the caller has to poll.</summary>
    public bool IsBlind { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    public Task Next => _signal.Next;

    public void Dispose() => _watchers.ForEach(watcher => watcher.Dispose());

    private void Raise(object sender, EventArgs change) => _signal.Raise();

    private void Fail(object sender, EventArgs error)
    {
        IsBlind = true;
        _signal.Raise();
    }
}
