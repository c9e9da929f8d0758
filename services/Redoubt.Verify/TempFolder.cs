namespace Redoubt.Verify;

/// <summary>A temporary folder that is deleted with all its files. Servers of another user may enter a shared one.</summary>
public sealed class TempFolder(string prefix, bool isShared = false) : IDisposable
{
    public string Path { get; } = isShared ? ScratchFolder.Create(prefix) : Directory.CreateTempSubdirectory(prefix).FullName;

    /// <summary>Its address as an archive.</summary>
    public string Url => $"file://{Path}";

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
