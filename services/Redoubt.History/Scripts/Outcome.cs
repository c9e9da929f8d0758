using Redoubt.History.Rows;

namespace Redoubt.History.Scripts;

/// <summary>
/// Proves that the writes have done what was staged. Each write records its tuple IDs, and those rows are read back. That finds a value
/// which a type has cut or rounded, and a row which a trigger or an extension has changed, withheld or redirected.
/// </summary>
internal static class Outcome
{
    public const string Create = $"CREATE TEMPORARY TABLE {Table} (stage int, tid tid) ON COMMIT DROP";

    private const string Table = "pg_temp.redoubt_written";

    /// <summary>Wraps a statement that writes the rows <c>t</c>, so that it records their tuple IDs.</summary>
    public static string Recorded(TableChanges changes, string write) =>
        $"WITH written AS ({write} RETURNING t.ctid)\n    INSERT INTO {Table} SELECT {changes.Number}, * FROM written";

    /// <summary>PL/pgSQL that raises an error unless the recorded tuple IDs now hold the wanted rows, or none for a deleted row.</summary>
    public static string Guard(TableChanges changes)
    {
        string written = $"FROM {Table} w WHERE w.stage = {changes.Number}";
        string message = $"Nothing was changed, because table {changes.Target.Table.Display} did not keep the rows as they were written; "
            + "look for a trigger, an extension or a changed type.";
        return $"""
            IF (SELECT count(*) {written}) <> (SELECT count(*) + count(*) FILTER (WHERE action = 'replace') FROM {changes.Stage})
                OR (SELECT {SqlText.Checksum("wanted")} FROM {changes.Stage}) <> (SELECT {SqlText.Checksum("texts")} FROM (
                  SELECT (SELECT {changes.Target.Texts("t")} FROM {changes.Target.Rows} t WHERE t.ctid = w.tid) {written}) r (texts)) THEN
                RAISE USING MESSAGE = {SqlText.Literal(message)};
              END IF
            """;
    }
}
