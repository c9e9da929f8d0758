using Redoubt.Protocol.Configurations;
using Redoubt.Storage.Pacing;
using Redoubt.Storage.Peers;

namespace Redoubt.Storage.Tenants;

/// <summary>Issues configurations for a volume without operator or supervisor, in the process with <c>REDOUBT_ISSUER_FILE</c>.</summary>
internal static class HostedIssuer
{
    private static readonly TimeSpan SettledPoll = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan IdlePoll = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ChangingPoll = TimeSpan.FromMilliseconds(200);

    /// <summary>Issues until cancelled. The volume is created only while the file does not exist.</summary>
    public static async Task RunAsync(
        VolumeOptions options, string file, IEnumerable<Peer> copies, WorkBudget budget, ILogger logger, CancellationToken cancellation)
    {
        var failures = new Repeated();
        var issuer = new ConfigurationIssuer(options.Volume, options.Shape, new ConfigurationFile(file, options.Volume))
        {
            Issued = configuration => logger.Issued(configuration.Describe()),
        };
        while (true)
        {
            var pause = SettledPoll;
            try
            {
                List<StorageTarget> targets = [.. copies.Select(peer => new StorageTarget(peer.Index, peer.Client))];
                var round = await issuer.StepAsync(targets, mayCreate: !File.Exists(file), cancellation).ConfigureAwait(false);
                pause = round.Configuration is { Next.Count: 0 } ? SettledPoll : ChangingPoll;
            }
            catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
            {
                if (failures.IsDue(e.Message, out _))
                {
                    logger.IssuerFailed(file, e.Message);
                }
            }

            await budget.PauseAsync(pause, pause == SettledPoll ? IdlePoll : pause, cancellation).ConfigureAwait(false);
        }
    }
}
