namespace Redoubt.Orchestration.Storage;

/// <summary>Where the processes of one copy listen. An endpoint is null while its process does not run.</summary>
/// <param name="Holder">The endpoint of the disk that holds the copy now.</param>
internal sealed record CopyEndpoints(string? Holder)
{
    /// <summary>The endpoint of the disk that is to take the holder's place.</summary>
    public string? Successor { get; init; }

    /// <summary>The copy has a second disk, whether or not a process runs on it.</summary>
    public bool IsMoving { get; init; }
}
