using Redoubt.Compute.Configuration;
using Redoubt.Compute.Follow;
using Redoubt.Compute.Life;
using Redoubt.Compute.Pages;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;
using Redoubt.Control.Peers;
using Redoubt.Control.Status;
using Redoubt.Wal;

namespace Redoubt.Compute.Peers;

/// <summary>
/// One attempt to carry out an order to demote the primary. The primary puts a random challenge into its note, and a standby that is ready
/// to take over echoes it. If that standby has caught up and nothing would be lost, the attempt approves the handover. It changes nothing
/// before then.
/// </summary>
internal sealed class Demotion(DemoteOrder order, ComputeOptions options, AgentStatus status, ILogger logger)
{
    private const int AnswerTimeoutMs = 30_000;

    /// <summary>How long a refusal stands, so that whoever gave the order can withdraw it.</summary>
    private const int RetryMs = 120_000;

    /// <summary>Until a refusal, the time by which the standby must be ready. Afterwards, the time at which the refusal expires.</summary>
    private long _deadline = Environment.TickCount64 + AnswerTimeoutMs;

    /// <summary>The epoch and the VDL at the time of the challenge. The standby must have received the WAL up to that VDL.</summary>
    private (ulong Epoch, ulong Vdl)? _asked;

    private bool _isApproved;

    public DemoteOrder Order => order;

    /// <summary>See <see cref="PeerNote.Challenge"/>; null before PostgreSQL is ready, and after a refusal.</summary>
    public string? Challenge { get; private set; }

    public string? Refusal { get; private set; }

    public bool IsOver => Refusal is not null && Environment.TickCount64 > _deadline;

    /// <param name="notes">The peers' notes, by volume.</param>
    /// <param name="problem">Why notes cannot be exchanged.</param>
    public async Task AdvanceAsync(Dictionary<string, PeerNote> notes, string? problem, CancellationToken stop)
    {
        bool isHandingOver = _isApproved && (status.Epoch == _asked?.Epoch || status.State != ProcessStates.Ready);
        if (Refusal is not null || isHandingOver)
        {
            return;
        }

        // If the handover was approved but PostgreSQL runs again under a new epoch, the attempt is refused, so that PostgreSQL is not
        // stopped again and again. A sleeping primary is woken first.
        status.Sleep.RequestWake();
        var (why, isFinal) = _isApproved ? ("PostgreSQL did not stop cleanly, and has restarted; see its log", true)
            : await JudgeAsync(notes, problem, stop).ConfigureAwait(false);
        if (why is not null && (isFinal || Environment.TickCount64 > _deadline))
        {
            Challenge = null;
            Refusal = why;
            _deadline = Environment.TickCount64 + RetryMs;
            logger.DemotionRefused(why);
        }
    }

    /// <summary>Approves the handover if it can go ahead. Otherwise returns why not, and whether waiting longer is useless.</summary>
    private async Task<(string? Why, bool IsFinal)> JudgeAsync(Dictionary<string, PeerNote> notes, string? problem, CancellationToken stop)
    {
        if (status is not { State: ProcessStates.Ready, Writer: { HasWriteQuorum: true } writer })
        {
            return ("its primary is not ready, or has no write quorum", false);
        }

        if (status.Import is { IsSettled: false })
        {
            return ("it has an unfinished import or export; finish or cancel that first", true);
        }

        // Each epoch, including the first, gets a new challenge.
        if (_asked is not var (epoch, vdl) || epoch != writer.Volume.Epoch)
        {
            _asked = (writer.Volume.Epoch, writer.Vdl);
            Challenge = Guid.NewGuid().ToString("N");
            return ("its primary has restarted", false);
        }

        var (successor, note) = notes.FirstOrDefault(each => each.Value.Challenge == Challenge && each.Value.Role == PeerRoles.Standby);
        (string? Why, bool IsFinal) verdict = note switch
        {
            _ when problem is not null => (problem, false),
            null => ("no standby answers; it must run, archive to this cluster's peer URL, and have this cluster as its peer", false),
            { Obstacle: { } obstacle } => ($"the standby cannot take over, because {obstacle}", false),
            _ when note.Received < vdl => ($"the standby has replayed up to {new Lsn(note.Received)}, of {new Lsn(vdl)}", false),
            { OtherPasswords: { } roles } => ($"the standby would set other passwords for {roles}; give both the same Secrets", true),
            _ => (order.Force ? null : await NeedsConsentAsync(note, writer, stop).ConfigureAwait(false), true),
        };
        if (verdict.Why is null && options.Terms.Settings.Demote == order)
        {
            options.Terms.Approved = (successor, epoch);
            _isApproved = true;
        }

        return verdict;
    }

    /// <summary>
    /// Lists what the handover would lose or change, which the user must accept by forcing it. Returns null if there is nothing.
    /// </summary>
    private async Task<string?> NeedsConsentAsync(PeerNote standby, VolumeWriter writer, CancellationToken stop)
    {
        var data = await new BootstrapReader(new ReadTargets(writer, options.Zone), options.Shape.Groups, fetcher: null, logger)
        {
            StatisticsSince = ulong.MaxValue,
            OmitsUndecided = true,
        }.ReadAsync(stop).ConfigureAwait(false);
        var slots = VolumeMinimums.Slots(options.PgData);
        string lost = string.Join(", ", slots
            .Where(slot => KeptFile.RestartOf(slot.State) is { IsValid: true } restart && restart.Value < standby.LogStart)
            .Select(slot => slot.Name));
        string?[] findings =
        [
            standby.Rules == StandbyAnswer.RulesOf(options) ? null
                : "the standby has other pg_hba rules, or declares other roles or databases",
            order.Streams is null ? null : $"these change streams stay here, and may wait until it is the primary: {order.Streams}",
            lost.Length == 0 ? null : $"the standby lacks the WAL that these replication slots need: {lost}",
            data.Forks.InitForks().Length == 0 ? null : "its unlogged tables will be empty",
        ];
        return string.Join("; ", findings.OfType<string>()) is [_, ..] all ? $"{all}. To accept that, force the demotion" : null;
    }
}
