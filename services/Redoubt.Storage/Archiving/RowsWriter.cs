using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>Cuts rows into objects. The keys decide where one ends, so a changed row changes only the object that it is in.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "A MemoryStream holds only memory.")]
internal sealed class RowsWriter(BaseObjects objects, ulong at)
{
    public const int UsualBytes = 256 << 10;
    private const int FewestBytes = UsualBytes / 4, MostBytes = UsualBytes * 8;
    private readonly MemoryStream _pending = new();
    private readonly List<string> _ids = [];

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        uint chance = Crc32C.Compute(ArchivedRows.Write(_pending, key, value, at)) % (UsualBytes - FewestBytes);
        if (_pending.Length >= MostBytes || (_pending.Length >= FewestBytes && chance < key.Length + value.Length))
        {
            Store();
        }
    }

    /// <summary>Ids of the objects, in order.</summary>
    public List<string> Finish(bool atLeastOne)
    {
        if (_pending.Length > 0 || (atLeastOne && _ids.Count == 0))
        {
            Store();
        }

        return _ids;
    }

    private void Store()
    {
        _ids.Add(objects.Store(_pending.ToArray(), isPacked: false));
        _pending.SetLength(0);
    }
}
