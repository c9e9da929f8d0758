using System.CommandLine;
using Redoubt.Wal;
using static Redoubt.CommandLine.SharedOptions;

namespace Redoubt.CommandLine.Verbs;

/// <summary>The verb <c>restore</c>.</summary>
internal abstract class RestoreVerbs<TCall> : VerbSet
    where TCall : Call
{
    private readonly Option<string?> _lsn = Text("--to-lsn", "LSN", "Recovery target LSN, such as 0/1A2B3C4.");
    private readonly Option<string?> _time =
        Text("--to-time", "TIME", "Recovery target time, such as '2026-03-01 12:30:00+01' (UTC without a zone) or '10 minutes ago'.");

    private readonly Option<string?> _cluster = NewCluster();
    private readonly Option<bool> _inPlace = Flag("--in-place", "Restore the cluster itself. Its current state is kept, for an undo.");

    protected RestoreVerbs() => Add(Listing.Backup, "Restore a point in time (PITR)", new Verb(
        "restore",
        "Restore a point in time (PITR), as a new cluster or in place. Without a target, the whole archive is restored.",
        "shop --to-time '10 minutes ago' --as rescued",
        _lsn, _time, _cluster, _inPlace)
        .Runs<TCall>(RunAsync));

    /// <summary>At most one of the LSN and the time is given, and at most one of a new cluster and <paramref name="inPlace"/>.</summary>
    /// <returns>The exit status.</returns>
    protected abstract Task<int> RestoreAsync(TCall call, Lsn? lsn, string? time, string? newCluster, bool inPlace);

    private Task<int> RunAsync(TCall call)
    {
        if (call.Has(_cluster) && call.Value(_inPlace))
        {
            throw CliException.Usage("--as makes a new cluster and --in-place changes this one", "choose one, not both.");
        }

        if (call.Has(_lsn) && call.Has(_time))
        {
            throw CliException.Usage("--to-lsn and --to-time name two recovery targets", "choose one.");
        }

        Lsn? target = call.Value(_lsn) switch
        {
            null => null,
            var text when Lsn.TryParse(text, out var lsn) => lsn,
            var text => throw CliException.Usage($"--to-lsn {text} is not an LSN", "write one such as 0/1A2B3C4."),
        };
        return RestoreAsync(call, target, call.Value(_time), call.Value(_cluster), call.Value(_inPlace));
    }
}
