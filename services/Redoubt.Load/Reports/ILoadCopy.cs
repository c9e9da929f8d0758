using Redoubt.Load.Files;

namespace Redoubt.Load.Reports;

/// <summary>One storage copy's load history of one volume.</summary>
public interface ILoadCopy
{
    /// <summary>The most names in one call of <see cref="GetAsync"/>.</summary>
    const int MaxNames = 32;

    /// <summary>The headers of its files.</summary>
    /// <exception cref="IOException">It does not answer; the message says why.</exception>
    Task<IReadOnlyList<LoadHeader>> ListAsync(CancellationToken cancellation);

    /// <summary>A file for each name; an empty one where it has none.</summary>
    /// <exception cref="IOException">It does not answer.</exception>
    Task<IReadOnlyList<ReadOnlyMemory<byte>>> GetAsync(IReadOnlyList<string> names, CancellationToken cancellation);
}
