using System.Globalization;
using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Upgrades;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Operations;

/// <summary>Asks for a major upgrade, its rehearsal or its rollback, and waits until that version serves.</summary>
internal sealed class UpgradeOperations(ClusterApi api, DatabaseCluster cluster, Deadline deadline)
{
    private static readonly TimeSpan CountLimit = TimeSpan.FromSeconds(30);

    private readonly string _name = cluster.Name();
    private readonly VersionChoice _running = VersionChoice.Running(cluster);

    /// <summary>The lines about upgrades in the output of <c>status</c>, if there are any.</summary>
    public static IEnumerable<string> Describe(DatabaseCluster cluster)
    {
        if (cluster.Condition(ConditionTypes.MajorUpgrade) is { } condition)
        {
            yield return condition.Message;
        }

        if (cluster.Status?.Upgrade?.Rollback is { } point)
        {
            yield return $"Upgraded from PostgreSQL {point.Version}; to roll back: {Advice.Of($"upgrade {cluster.Name()} --rollback")}";
        }
    }

    /// <param name="image">The new version's image, for a cluster that has one of its own.</param>
    /// <param name="force">Whether every finding is accepted.</param>
    public async Task<DatabaseCluster> UpgradeAsync(int version, string? image, bool force)
    {
        if (version == _running.Version && version == cluster.Spec.Postgres.Version && image is null)
        {
            Console.WriteLine($"{_name} runs PostgreSQL {version} already");
            return cluster;
        }

        RequireNewer(version);
        var wanted = Choose(version, image);
        bool isNew = wanted != VersionChoice.Of(cluster.Spec);
        var consent = cluster.Spec.Upgrade?.Version == version ? cluster.Spec.Upgrade : null;
        bool hasFailed = cluster.Condition(ConditionTypes.MajorUpgrade)?.Reason == UpgradeStatus.FailedReason;
        var accepted = force ? UpgradeFindingKinds.NeedingConsent : consent?.Accept?.ToList();
        var spec = wanted.Patch();
        spec["upgrade"] = new JsonObject
        {
            ["version"] = version,
            ["accept"] = accepted is null ? null : new JsonArray([.. accepted.Select(kind => JsonValue.Create(kind))]),
            ["attempt"] = isNew || hasFailed ? $"kubectl-{Guid.NewGuid():N}" : consent?.Attempt,
        };
        long? generation = (await api.PatchAsync(_name, new JsonObject { ["spec"] = spec })).Generation();
        Console.WriteLine($"Upgrading {_name} from PostgreSQL {_running.Version} to {version}; it serves during the rehearsal");

        var wait = new Wait(
            deadline, $"{_name} to serve with PostgreSQL {version}",
            $"The operator continues; to cancel before the switch, set spec.postgres.version to {_running.Version}.");
        var seen = await wait.ForClusterAsync(
            api, _name, c => IsSwitched(c) ? c.Is(ConditionTypes.Ready) : !IsAsked(c) || Stop(c) is not null);
        if (IsSwitched(seen))
        {
            Print(seen.Status!.Upgrade?.Findings, seen.Status.Upgrade?.Output);
            Console.WriteLine($"{_name} serves with PostgreSQL {version}. To roll back: {Advice.Of($"upgrade {_name} --rollback")}");
            return seen;
        }

        if (!IsAsked(seen))
        {
            throw new CliException($"Somebody else has changed spec.postgres.version of {_name}, which cancels this upgrade.");
        }

        string why = Explain(seen.Status!.Upgrade, Stop(seen)!);
        if (cluster.Spec.Postgres.Version != version)
        {
            var back = VersionChoice.Of(cluster.Spec).Patch();
            back["upgrade"] = null;
            why += " " + await Wait.WithdrawAsync(api, _name, c => IsAsked(c) && !IsSwitched(c), new JsonObject { ["spec"] = back });
        }

        throw new CliException(why);

        bool IsAsked(DatabaseCluster c) => c.Spec.Postgres.Version == version;
        bool IsSwitched(DatabaseCluster c) => c.Status?.PostgresVersion == version;
        V1Condition? Stop(DatabaseCluster c) =>
            c.Condition(ConditionTypes.MajorUpgrade) is { Status: "False" } stop && stop.ObservedGeneration >= generation ? stop : null;
    }

    /// <summary>Rehearses the upgrade by creating a branch with the new version. The branch is kept for the user.</summary>
    public async Task<DatabaseBranch> RehearseAsync(int version, string? image, string name)
    {
        RequireNewer(version);
        var wanted = Choose(version, image);
        await new BranchOperations(api, deadline).CreateAsync(name, cluster, new DatabaseBranchSpec
        {
            Cluster = _name,
            PostgresVersion = version,
            PostgresImage = wanted.PostgresImage ?? wanted.ComputeImage,
        });
        var branch = await api.BranchAsync(name);
        var upgrade = branch.Status!.Upgrade;
        Print(upgrade?.Findings, upgrade?.Output);
        Console.WriteLine(
            $"{name} runs PostgreSQL {version}. The upgrade of {_name} would pause it for about {upgrade?.ExpectedPauseSeconds} s");
        return branch;
    }

    public async Task<DatabaseCluster> RollBackAsync(KubectlProgram kubectl, bool force)
    {
        var point = cluster.Status?.Upgrade?.Rollback ?? throw new CliException(
            $"{_name} has no upgrade to roll back, or its snapshot is deleted", "see kubectl get dbsnap.");
        var (commits, isExact, subscriptions) = await CountAsync(kubectl, point.NextXid);
        string cost = RollbackCost.Describe(commits, isExact, subscriptions);
        if (commits != 0 && !force)
        {
            throw new CliException($"{cost} To roll back all the same, write --force.");
        }

        Console.WriteLine(cost);
        await InPlaceRestore.RunAsync(api, cluster, new RestoreTarget(point.Snapshot, null, null), deadline);
        return await api.ClusterAsync(_name);
    }

    private static void Print(IEnumerable<UpgradeFindingStatus>? findings, string? output)
    {
        foreach (string line in (findings ?? []).Select(f => $"{f.Kind}: {f.Message}").Append(output?.TrimEnd()).OfType<string>())
        {
            Console.WriteLine(line);
        }
    }

    private string Explain(UpgradeStatus? status, V1Condition stop)
    {
        switch (stop.Reason)
        {
            case UpgradeStatus.ConsentReason:
                Print(status!.Findings, status.Output);
                return $"{_name} is not upgraded, because these findings need consent; write --force to accept them.";
            case UpgradeStatus.FailedReason:
                Print(null, status!.Output);
                return $"{_name} is not upgraded: {status.Failure}.";
            default:
                return $"{stop.Message}.";
        }
    }

    private void RequireNewer(int version)
    {
        cluster.RequireNotPaused();
        if (cluster.Status?.PostgresVersion is null)
        {
            throw new CliException($"{_name} has no database yet, or its operator has no major upgrades", $"see kubectl get dbc {_name}");
        }

        if (version <= _running.Version)
        {
            throw new CliException($"{_name} runs PostgreSQL {_running.Version}", "write a newer version, or --rollback.");
        }
    }

    /// <summary>The image takes the place of the one that PostgreSQL runs in now.</summary>
    private VersionChoice Choose(int version, string? image) => (image, _running) switch
    {
        (null, _) when cluster.Spec.Postgres.Version == version => VersionChoice.Of(cluster.Spec),
        (_, { Extensions: not null }) => throw new CliException(
            $"The extension images of {_name} are for PostgreSQL {_running.Version}",
            "change spec.postgres.version and spec.postgres.extensions together in its manifest."),
        (null, { PostgresImage: null, ComputeImage: null }) => _running with { Version = version },
        (null, _) => throw new CliException($"{_name} runs an image of its own", $"write --image with one that has PostgreSQL {version}."),
        (_, { PostgresImage: null, ComputeImage: not null }) => new(version, null, image),
        _ => _running with { Version = version, PostgresImage = image },
    };

    /// <summary>Counts the commits that a rollback would lose. The count is null if the database cannot be queried.</summary>
    private async Task<(long? Commits, bool IsExact, string? Subscriptions)> CountAsync(KubectlProgram kubectl, long nextXid)
    {
        using var limit = new Deadline(CountLimit, deadline.Token);
        string why;
        try
        {
            string psql = ChildProcess.Locate("psql", "install it to count them.");
            using var tunnel = await DatabaseTunnel.OpenAsync(
                api.Until(limit), kubectl, cluster, cluster.SuperuserSecret(), cluster.WriteService(), limit);
            var answer = await ChildProcess.CaptureAsync(tunnel.Client(psql, ["-XAtqw", "-c", RollbackCost.Query(nextXid)]), "psql", limit);
            if (answer.ExitCode == 0 && answer.Output.TrimEnd('\r', '\n').Split('|', 3) is [var count, var exact, var subscriptions]
                && long.TryParse(count, CultureInfo.InvariantCulture, out long commits))
            {
                return (commits, exact == "t", subscriptions.Length > 0 ? subscriptions : null);
            }

            why = answer.LastError;
        }
        catch (Exception e) when (e is CliException or OperationCanceledException && !deadline.Token.IsCancellationRequested)
        {
            why = e.Message;
        }

        Console.WriteLine($"The commits since the upgrade cannot be counted: {why}");
        return (null, false, null);
    }
}
