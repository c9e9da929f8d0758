namespace Redoubt.Local.Requests;

/// <summary>The cluster that a branch becomes.</summary>
/// <param name="Folder">Its folder's full path.</param>
/// <param name="Port">Null: the source's, or the next free one.</param>
internal sealed record DetachTarget(string Name, string Folder, int? Port);
