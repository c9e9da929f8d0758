using Redoubt.Compute.Configuration;
using Redoubt.Compute.Postgres;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Copies;

/// <summary>
/// Detaches the subscriptions of a copy once, before its first primary starts (docs/decisions/0122). One start records that the hold has
/// begun and detaches them in single-user mode, which runs no worker. The next start records that it is finished, and serves.
/// </summary>
/// <remarks>One instance lasts for all starts. After a crash between the two, the work is repeated; no client has connected.</remarks>
internal sealed class SubscriptionHold(ComputeOptions options, OsAccount account)
{
    /// <summary>How the connection string of a detached subscription begins. libpq parses it, and fails before it connects.</summary>
    public const string Marker = "sslmode=held_in_a_copy ";

    private const uint SubscriptionRelation = 6100; // SubscriptionRelationId, catalog/pg_subscription.h

    private bool _hasDisabled;

    /// <summary>
    /// For all databases at once. Without a slot name a subscription cannot be enabled or refreshed, and without a connection DROP
    /// SUBSCRIPTION leaves the slots of table synchronization alone. The new connection string keeps what they were, for the statement in
    /// docs/operating/restored-copies.md. Only a prepared transaction can hold a lock here, and it never lets go.
    /// </summary>
    private string Commands =>
        Sql.Command("SET lock_timeout = '100ms'")
        + Sql.Command($"""
            UPDATE pg_catalog.pg_subscription SET subenabled = false, subslotname = NULL, {NewColumns}subconninfo = CASE
              WHEN starts_with(subconninfo, '{Marker}') THEN subconninfo
              ELSE format($f${Marker}dbname=%s user='%s' password='=%s'$f$, CASE WHEN subenabled THEN 'enabled' ELSE 'disabled' END,
                          substring(subslotname FROM '^[a-z0-9_]+$'), replace(replace({Connection}, $$\$$, $$\\$$), $$'$$, $$\'$$)) END
            """);

    /// <summary>Since PostgreSQL 19 a subscription can name a foreign server instead of a connection string.</summary>
    private bool HasServers => options.PgVersion >= PgVersion.Pg19;

    /// <summary>With retain_dead_tuples, a disabled subscription would stop VACUUM for good. Its worker resumes the retention.</summary>
    private string NewColumns => HasServers ? "subserver = 0, subretentionactive = false, " : "";

    private string Connection => HasServers ? "coalesce(subconninfo, 'use_alter_subscription_server=' || subserver)" : "subconninfo";

    /// <summary>The volume's record, as of the current start.</summary>
    public HoldRecord Record { get; private set; } = new([]);

    /// <summary>Whether the current start has to call <see cref="DisableAsync"/>.</summary>
    public bool IsDue => options.CopyId is { } copy && Record.Of(copy) is not { IsFinished: true };

    /// <summary>Whether the current start is the first of this copy.</summary>
    public bool IsFirstStart { get; private set; }

    /// <summary>Why the subscriptions could not be disabled at the current start; null when they were, or need not be.</summary>
    public string? Failure { get; private set; }

    /// <summary>Loads the volume's record at a start, and begins or finishes this copy's hold.</summary>
    /// <param name="control">State at the end of the log.</param>
    /// <returns>The record that must continue the log before PostgreSQL starts; null when there is none.</returns>
    public MadeRecord? Advance(BootstrapData data, ControlState control)
    {
        Failure = null;
        if (options.CopyId is not { } copy)
        {
            return null;
        }

        Record = HoldRecord.Find(data.Files);
        var begun = Record.Of(copy);
        IsFirstStart = begun is null;
        var finishes = _hasDisabled || !MayHaveSubscriptions(data);
        if (begun is not null && (begun.IsFinished || !finishes))
        {
            return null;
        }

        Record = Record.With(new HoldRecord.Hold(copy, begun?.First ?? control.NextFullXid, finishes ? control.NextFullXid : 0));
        return KeptFile.Here(control, HoldRecord.Path, Record.Encode());
    }

    /// <summary>Disables all subscriptions. No server may run.</summary>
    /// <returns>False when PostgreSQL refuses; <see cref="Failure"/> says why, and the server must start without workers.</returns>
    public async Task<bool> DisableAsync(ServerFiles files, CatalogNames names, CancellationToken cancellationToken)
    {
        try
        {
            var databases = await Task.Run(names.Databases, cancellationToken).ConfigureAwait(false);
            await new SingleUser(new ServerProgram(options, account))
                .RunAsync(options.PgData, databases.OrderBy(name => name != "template0"), Commands, files.Environment, cancellationToken)
                .ConfigureAwait(false);
            return _hasDisabled = true;
        }
        catch (PostgresException e)
        {
            Failure = e.Message;
            return false;
        }
    }

    /// <summary>False when pg_subscription has no page, as in nearly all clusters; they start without delay.</summary>
    private static bool MayHaveSubscriptions(BootstrapData data)
    {
        var map = data.Files.Find(file => file.Path == CatalogNames.SharedMap).Contents;
        var file = new RelFileLocator(RelPath.GlobalSpace, 0, CatalogNames.FileNumber(map.Span, SubscriptionRelation));
        return data.Forks.BlocksOf(file, Fork.Main) > 0;
    }
}
