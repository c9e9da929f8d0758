namespace Redoubt.Tools.Bench;

/// <summary>A temporary folder that is deleted with all its files.</summary>
internal sealed class TempFolder(string prefix) : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory(prefix).FullName;

    /// <summary>Its address as an archive.</summary>
    public string Url => $"file://{Path}";

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
