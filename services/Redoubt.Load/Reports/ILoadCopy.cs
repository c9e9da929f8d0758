using Redoubt.Load.Files;

namespace Redoubt.Load.Reports;

/// <summary>One storage copy's load history of one volume.</summary>
public interface ILoadCopy
{
    const int MaxNames = 32;

    /// <exception cref="IOException">It does not answer; the message says why.</exception>
    Task<IReadOnlyList<LoadHeader>> ListAsync(CancellationToken cancellation);

    /// <summary>A file for each name; an empty one where it has none.</summary>
    Task<IReadOnlyList<ReadOnlyMemory<byte>>> GetAsync(IReadOnlyList<string> names, CancellationToken cancellation);
}
