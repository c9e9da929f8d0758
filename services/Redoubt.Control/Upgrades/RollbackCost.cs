using System.Globalization;

namespace Redoubt.Control.Upgrades;

/// <summary>What the rollback of a major upgrade loses: the commits of the new version.</summary>
public static class RollbackCost
{
    /// <summary>How many transaction IDs are looked up at most. Any later ones are assumed to be commits.</summary>
    private const long MostLookedUp = 2_000_000;

    /// <summary>
    /// The agent lists its own transactions in a row of pg_shseclabel that describes no object. All databases share it, it commits together
    /// with the transaction that it names, and neither pg_dumpall nor pg_upgrade copies it.
    /// </summary>
    private const string OwnRow = "pg_catalog.pg_shseclabel WHERE objoid = 1 AND classoid = 0 AND provider = 'redoubt upgrade'";
    private const string OwnIds = $"coalesce((SELECT label FROM {OwnRow}), '{{}}')::pg_catalog.int8multirange";

    /// <summary>SQL that adds the current transaction's ID to the agent's list, so that it is not counted. It needs a superuser.</summary>
    public const string Exemption = $"""
        WITH earlier AS (DELETE FROM {OwnRow} RETURNING label)
        INSERT INTO pg_catalog.pg_shseclabel
        SELECT 1, 0, 'redoubt upgrade', (coalesce((SELECT label FROM earlier), '{"{}"}')::pg_catalog.int8multirange
                   + pg_catalog.int8multirange(pg_catalog.int8range(id, id + 1)))::text
        FROM (SELECT pg_catalog.pg_current_xact_id()::text::bigint AS id) own
        """;

    /// <summary>
    /// SQL for the new primary, which gives one row: <c>commits</c> (bigint), <c>is_exact</c> (false: an upper bound) and
    /// <c>subscriptions</c> (their names, or null). It takes no transaction ID.
    /// </summary>
    /// <param name="nextXid">The <see cref="UpgradeReport.NextXid"/> of the upgrade.</param>
    public static string Query(long nextXid) => string.Create(CultureInfo.InvariantCulture, $"""
        SELECT seen.commits + greatest(ids.next - {nextXid + MostLookedUp}, 0)
                   + (SELECT pg_catalog.count(*) FROM pg_catalog.pg_prepared_xacts) AS commits,
               seen.unknown = 0 AND ids.next <= {nextXid + MostLookedUp} AS is_exact,
               (SELECT pg_catalog.string_agg(DISTINCT pg_catalog.quote_ident(subname), ', ') FROM pg_catalog.pg_subscription)
                   AS subscriptions
        FROM (SELECT pg_catalog.pg_snapshot_xmax(pg_catalog.pg_current_snapshot())::text::bigint AS next) ids,
             LATERAL (SELECT pg_catalog.count(*) FILTER (WHERE status IS NULL OR status = 'committed') AS commits,
                             pg_catalog.count(*) FILTER (WHERE status IS NULL) AS unknown
                      FROM pg_catalog.generate_series({nextXid}::bigint, least(ids.next, {nextXid + MostLookedUp}) - 1) id,
                           pg_catalog.pg_xact_status(id::text::xid8) status
                      WHERE NOT id <@ (SELECT {OwnIds})) seen
        """);

    /// <summary>The message for the user about the row that <see cref="Query"/> has returned.</summary>
    /// <param name="commits">The count; null if the new version does not answer.</param>
    /// <param name="isExact">False if the count is only an upper bound.</param>
    /// <param name="subscriptions">The names of the subscriptions; null if there is none.</param>
    public static string Describe(long? commits, bool isExact, string? subscriptions)
    {
        const string Resend = "Publishers will not resend what";
        string count = string.Create(CultureInfo.InvariantCulture, $"{(isExact ? "" : "up to ")}{commits:N0}");
        return commits switch
        {
            null => "The new version does not answer, so it is unknown how many commits a rollback loses. "
                + $"{Resend} subscriptions have applied since the upgrade.",
            0 => "A rollback loses no commit.",
            _ => $"A rollback loses {count} commit{(commits == 1 ? "" : "s")} since the upgrade "
                + "(subtransactions, prepared transactions and autovacuum's ANALYZE count too)."
                + (subscriptions is null ? "" : $" {Resend} these subscriptions have applied since then: {subscriptions}."),
        };
    }
}
