using System.Security.Cryptography;
using System.Text;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Life;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Peers;
using Redoubt.Control.Status;

namespace Redoubt.Compute.Peers;

/// <summary>Builds a standby's answer to a primary that wants to hand over. It contains no password.</summary>
internal static class StandbyAnswer
{
    public static string RulesOf(ComputeOptions options) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(
        string.Join('\0', new[] { options.HbaFile, options.DeclaredFile }.Select(ConfigurationFiles.One)))));

    public static async Task<PeerNote> AddToAsync(
        PeerNote note, ComputeOptions options, AgentStatus status, OwnArchive? archive, CancellationToken stop)
    {
        if (status is not { State: ProcessStates.Ready, Login: { } login, Replica: { } replica, Follow: { } follow } || archive is null)
        {
            return note with { Obstacle = $"it is {status.State}" };
        }

        // The passwords are compared with what is replayed. An interim standby replays nothing, and restarts for a later commit.
        note = note with
        {
            Received = replica.ReplayLsn >= follow.LastCommit ? note.Received : replica.ReplayLsn.Value,
            Rules = RulesOf(options),
            LogStart = archive.LogStart,
            Obstacle = follow.Problem ?? (archive.Problem is { } problem ? $"its archive does not work: {problem}" : status.Writer switch
            {
                not { HasWriteQuorum: true } => "its storage has no write quorum",
                { MayGrow: false } => "its storage is nearly full",
                _ => null,
            }),
        };
        try
        {
            await using var connection = await login.OpenAsync(stop).ConfigureAwait(false);
            var roles = await Accounts.DifferingAsync(options, connection, stop).ConfigureAwait(false);
            return note with { OtherPasswords = roles.Count == 0 ? null : string.Join(", ", roles) };
        }
        catch (Exception e) when (Administration.IsFailure(e))
        {
            return note with { Obstacle = $"its passwords cannot be compared: {e.Message}" };
        }
    }
}
