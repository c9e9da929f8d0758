using Redoubt.Local.Toolchain;

namespace Redoubt.Cluster.Tests.Extensions;

/// <summary>An extension with a custom WAL resource manager.</summary>
internal static class NoteExtension
{
    private const string Source = """
        #include "postgres.h"

        #include "access/relation.h"
        #include "access/xact.h"
        #include "access/xlog.h"
        #include "access/xlog_internal.h"
        #include "access/xloginsert.h"
        #include "fmgr.h"
        #include "miscadmin.h"
        #include "storage/bufmgr.h"

        PG_MODULE_MAGIC;

        #define NOTE_ID 137

        static bool writes_at_commit;

        static void redo(XLogReaderState *record) {}
        static RmgrData manager = { .rm_name = "note", .rm_redo = redo };

        static XLogRecPtr insert(Buffer buffer, uint8 flags)
        {
            XLogBeginInsert();
            XLogRegisterData("", 1);
            if (BufferIsValid(buffer)) XLogRegisterBuffer(2, buffer, flags);
            return XLogInsert(NOTE_ID, 0x10);
        }

        static void insert_in_critical_section(void)
        {
            START_CRIT_SECTION();
            XLogFlush(insert(InvalidBuffer, 0));
            END_CRIT_SECTION();
        }

        static void at_end(XactEvent event, void *argument)
        {
            if (writes_at_commit) insert_in_critical_section();
            writes_at_commit = false;
        }

        void _PG_init(void)
        {
            if (process_shared_preload_libraries_in_progress) RegisterCustomRmgr(NOTE_ID, &manager);
            RegisterXactCallback(at_end, NULL);
        }

        /* A record without a page: 0 at once, 1 in a critical section, 2 at the transaction's end. */
        PG_FUNCTION_INFO_V1(note);
        Datum note(PG_FUNCTION_ARGS)
        {
            if (PG_GETARG_INT32(0) == 0) insert(InvalidBuffer, 0);
            else if (PG_GETARG_INT32(0) == 1) insert_in_critical_section();
            else writes_at_commit = true;
            PG_RETURN_INT32(1);
        }

        /* Adds 1, in place, to the bigint that ends a table's first row. The second argument forces a page image. */
        PG_FUNCTION_INFO_V1(bump);
        Datum bump(PG_FUNCTION_ARGS)
        {
            Relation table = relation_open(PG_GETARG_OID(0), RowExclusiveLock);
            Buffer buffer = ReadBuffer(table, 0);
            Page page = BufferGetPage(buffer);
            LockBuffer(buffer, BUFFER_LOCK_EXCLUSIVE);
            START_CRIT_SECTION();
            ((int64 *) (page + BLCKSZ))[-1]++;
            MarkBufferDirty(buffer);
            PageSetLSN(page, insert(buffer, REGBUF_STANDARD | (PG_GETARG_BOOL(1) ? REGBUF_FORCE_IMAGE : 0)));
            END_CRIT_SECTION();
            UnlockReleaseBuffer(buffer);
            relation_close(table, NoLock);
            PG_RETURN_INT32(1);
        }
        """;

    /// <returns>The library's path.</returns>
    public static async Task<string> CompileAsync(int major)
    {
        string folder = SharedFolders.Create(), config = Path.Combine(await PostgresBinaries.EnsureAsync(major), "pg_config");
        File.SetUnixFileMode(folder, (UnixFileMode)0b111_101_101);
        await File.WriteAllTextAsync(Path.Combine(folder, "note.c"), Source);

        // conda-forge builds against a glibc that still had this header.
        await File.WriteAllTextAsync(Path.Combine(folder, "xlocale.h"), "");
        string headers = (await Tool.RunAsync(config, ["--includedir-server"])).Output.Trim();
        var built = await Tool.RunAsync("cc", ["-shared", "-fPIC", "-I", headers, "-idirafter", ".", "-o", "note.so", "note.c"], folder);
        Assert.True(built.ExitCode == 0, built.Error);
        return Path.Combine(folder, "note.so");
    }
}
