namespace Redoubt.Archive.Bases;

/// <summary>
/// A compact set for millions of ids: 20 bytes each, as 64-bit FNV-1a hashes. The chance of a false positive is below 1 in 10^12.
/// </summary>
internal sealed class IdSet
{
    private readonly HashSet<ulong> _hashes = [];

    public int Count => _hashes.Count;

    public void Add(string id) => _hashes.Add(Hash(id));

    public bool Contains(string id) => _hashes.Contains(Hash(id));

    private static ulong Hash(string id)
    {
        ulong hash = 0xcbf29ce484222325;
        foreach (char c in id)
        {
            hash = unchecked((hash ^ c) * 0x100000001b3);
        }

        return hash;
    }
}
