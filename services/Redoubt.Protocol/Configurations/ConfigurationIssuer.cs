using Grpc.Core;
using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>
/// The one source of a volume's configurations (docs/decisions/0115): the operator, or the supervisor of a local cluster. It creates
/// the volume and replaces lost and moved disks. Commits and recoveries do not call it.
/// </summary>
/// <param name="volume">Volume id.</param>
/// <param name="shape">Of the volume.</param>
/// <param name="store">Its record.</param>
public sealed class ConfigurationIssuer(string volume, VolumeShape shape, IConfigurationStore store)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Called with each configuration after it is stored and before any copy hears of it.</summary>
    public Action<VolumeConfiguration>? Issued { get; init; }

    /// <summary>Asks all processes, issues at most one configuration, and sends the record to those that lack it.</summary>
    /// <param name="targets">One process for each copy that is not leaving, and those that are.</param>
    /// <param name="mayCreate">The volume has never had a database.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="InvalidDataException">The record is damaged, or does not fit the volume.</exception>
    public async Task<IssuerRound> StepAsync(IReadOnlyList<StorageTarget> targets, bool mayCreate, CancellationToken cancellation)
    {
        // Read first: answers that are older than the record would be taken for the state of its configuration.
        var record = await ReadAsync(cancellation).ConfigureAwait(false);
        var answers = await Task.WhenAll(targets.Select(t => AskAsync(t, null, cancellation))).ConfigureAwait(false);
        var plan = new Reconfiguration(shape, answers);
        if (plan.Next(record, mayCreate) is { } next
            && await store.TryReplaceAsync(record?.Generation ?? 0, next, cancellation).ConfigureAwait(false))
        {
            record = next;
            Issued?.Invoke(next);
        }

        if (record is not null)
        {
            var located = plan.Locate(record);
            answers = await Task.WhenAll(answers.Select(a => a.State?.Segments.Any(s => Lacks(s, located)) == true
                ? AskAsync(a.Target, located, cancellation)
                : Task.FromResult(a))).ConfigureAwait(false);
            plan = new Reconfiguration(shape, answers);
        }

        bool[] members = [.. Enumerable.Range(0, shape.Copies).Select(copy => plan.IsMember(record, copy))];
        bool isSettled = answers.All(a =>
            members[a.Target.Copy] && a.State?.Segments.All(s => !record.IsNewerThan(s.Configuration) && s.WantedGeneration == 0) == true);
        return new IssuerRound(record, members, isSettled);
    }

    private static bool Lacks(SegmentState state, VolumeConfiguration located) => located.IsNewerThan(state.Configuration)
        || located.Members.Any(m => m.Address.Length > 0 && state.Configuration.Members[(int)m.Copy].Address.Length == 0);

    private async Task<VolumeConfiguration?> ReadAsync(CancellationToken cancellation)
    {
        var record = await store.ReadAsync(cancellation).ConfigureAwait(false);
        try
        {
            record?.Validate(shape);
            return record;
        }
        catch (ArgumentException e)
        {
            throw new InvalidDataException($"{e.Message}; delete the membership record, and it is rebuilt from the copies", e);
        }
    }

    private async Task<(StorageTarget Target, ProcessState? State)> AskAsync(
        StorageTarget target, VolumeConfiguration? configuration, CancellationToken cancellation)
    {
        try
        {
            var options = new CallOptions(deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellation);
            using var call = configuration is null
                ? target.Client.GetProcessStateAsync(new ProcessStateRequest(), options)
                : target.Client.ConfigureAsync(new ConfigureRequest { Volume = volume, Configuration = configuration }, options);
            var state = await call.ResponseAsync.ConfigureAwait(false);
            bool fits = state.Index == target.Copy && state.Segments.Count == shape.Groups && state.Segments[0].Segment.Volume == volume;
            return (target, fits ? state : null);
        }
        catch (RpcException)
        {
            cancellation.ThrowIfCancellationRequested();
            return (target, null);
        }
    }
}
