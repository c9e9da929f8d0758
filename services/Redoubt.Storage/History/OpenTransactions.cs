namespace Redoubt.Storage.History;

/// <summary>What a summary passes on to the next one: the transactions that have not ended, and what is known of XIDs.</summary>
internal sealed class OpenTransactions
{
    /// <summary>Every summary repeats the open subtransactions, so without a limit their size would grow with the square.</summary>
    private const int MostPassedOn = 1_100_000;

    public Dictionary<ulong, OpenWork> Work { get; } = [];

    /// <summary>An XID above every one that was seen so far.</summary>
    public ulong NextXid { get; set; }

    /// <summary>The lowest XID from which on all records of a transaction were read. Older transactions may be partial.</summary>
    public ulong WholeFrom { get; set; }

    /// <summary><see cref="NextXid"/> at the last start of PostgreSQL; 0: none was read.</summary>
    public ulong RestartXid { get; set; }

    /// <summary>No transaction that changed a catalog has committed above this LSN.</summary>
    public ulong CatalogEnd { get; set; }

    public static OpenTransactions Read(byte[] bytes)
    {
        var from = new NumberReader(bytes);
        var open = new OpenTransactions
        {
            NextXid = from.Next(),
            WholeFrom = from.Next(),
            RestartXid = from.Next(),
            CatalogEnd = from.Next(),
        };
        while (!from.IsAtEnd)
        {
            open.Work.Add(open.NextXid - (ulong)from.NextSigned(), OpenWork.Read(from));
        }

        return open;
    }

    /// <summary>An XID near <see cref="NextXid"/> with its epoch.</summary>
    public ulong Widen(uint xid) => NextXid + (ulong)(long)(int)(xid - (uint)NextXid);

    public byte[] Encode()
    {
        if (Work.Count > MostPassedOn)
        {
            Work.Clear();
            WholeFrom = NextXid;
            RestartXid = 0;
        }

        var to = new NumberWriter();
        to.Add(NextXid);
        to.Add(WholeFrom);
        to.Add(RestartXid);
        to.Add(CatalogEnd);
        foreach (var (xid, work) in Work)
        {
            to.AddSigned((long)(NextXid - xid));
            work.Write(to);
        }

        return to.Bytes.ToArray();
    }
}
