using Redoubt.Migration.Fencing;

namespace Redoubt.Migration.Logical;

/// <summary>Records the old server's writes after the cutover in the <see cref="DatabaseRecord"/>, and warns of them.</summary>
internal static class LateWrites
{
    private const int MostNamed = 100;

    /// <summary>Records a write whose table is not known.</summary>
    public static void Add(ImportRun run, DatabaseRecord database)
    {
        database.HasLateWrite = true;
        run.Warn(SourceWrites.Warning(database.Name), isUrgent: true);
    }

    public static void Add(ImportRun run, DatabaseRecord database, List<string> tables)
    {
        if (tables.Except(database.LateTables ?? []).ToList() is not [_, ..] added)
        {
            return;
        }

        int known = run.Record.Databases.Sum(one => one.LateTables?.Count ?? 0);
        database.LateTables = [.. database.LateTables ?? [], .. added];
        foreach (string table in added)
        {
            run.Warn(SourceWrites.Warning(database.Name, known++ < MostNamed ? table : null), isUrgent: true);
        }
    }

    /// <summary>Withdraws the record and the warning for a table that has turned out to have the same rows on both servers.</summary>
    public static void Remove(ImportRun run, DatabaseRecord database, string table)
    {
        database.LateTables = database.LateTables?.FindAll(other => other != table);
        run.Record.Warnings = run.Record.Warnings.FindAll(warning => warning != SourceWrites.Warning(database.Name, table));
    }

    /// <summary>Whether a write may have gone to a large object, or to any table. A record of format 1 has only its warning.</summary>
    public static bool HasUnlocated(ImportRun run, DatabaseRecord database) => database.HasLateWrite == true
        || run.Record.Warnings.Contains(
            $"Database \"{database.Name}\" of the old server took a write after the cutover, which the new server lacks; "
            + "stop the client that overrides default_transaction_read_only there, and run verify to find the rows.");
}
