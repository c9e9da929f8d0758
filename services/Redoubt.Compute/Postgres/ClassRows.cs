using System.Buffers.Binary;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>Reads the file numbers in a database's pg_class from storage's pages, before PostgreSQL runs.</summary>
internal static class ClassRows
{
    public const uint Oid = 1259; // RelationRelationId

    private const int FileOffset = 88; // relfilenode, catalog/pg_class.h
    private const int InfomaskOffset = 20, HoffOffset = 22, XminCommitted = 0x0100; // access/htup_details.h

    /// <summary>Every row version, visible or not. Its xmin is 0 if the row is marked as committed or frozen.</summary>
    public static IEnumerable<(uint File, uint Xmin)> Read(RelFileLocator catalog, uint blocks, Action<PageKey, byte[]> readPages)
    {
        for (uint block = 0; block < blocks; block += PageStream.MaxPages)
        {
            byte[] pages = new byte[Math.Min(PageStream.MaxPages, blocks - block) * PageRedo.PageSize];
            readPages(new PageKey(catalog, Fork.Main, block), pages);
            List<byte[]> rows = [];
            for (int at = 0; at < pages.Length; at += PageRedo.PageSize)
            {
                CatalogNames.AddRows(pages.AsSpan(at, PageRedo.PageSize), FileOffset + sizeof(uint), rows, withHeader: true);
            }

            foreach (byte[] row in rows)
            {
                bool isMarked = (BinaryPrimitives.ReadUInt16LittleEndian(row.AsSpan(InfomaskOffset)) & XminCommitted) != 0;
                uint file = BinaryPrimitives.ReadUInt32LittleEndian(row.AsSpan(row[HoffOffset] + FileOffset));
                yield return (file, isMarked ? 0 : BinaryPrimitives.ReadUInt32LittleEndian(row));
            }
        }
    }
}
