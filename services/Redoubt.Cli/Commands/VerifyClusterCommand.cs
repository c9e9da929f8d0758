using System.CommandLine;
using Grpc.Core;
using Npgsql;
using Redoubt.CommandLine;
using Redoubt.Local.Clusters;
using Redoubt.Local.Gateway;
using Redoubt.Local.Requests;
using Redoubt.Local.Verify;
using Redoubt.Protocol;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt verify cluster</c>.</summary>
internal static class VerifyClusterCommand
{
    public static Command Create()
    {
        var branch = SharedOptions.Branch();
        return new Verb(
            "cluster", "Compare all copies at one LSN, compare storage with the caches of the primary and replicas, and check tables, indexes and sequences.",
            "-o json", branch, SharedOptions.Output())
            .Runs<LocalCall>(call => call.Value(branch) is { } named
                ? RunOnBranchAsync(call.Paths(), SharedOptions.RequireBranchName(named), call, call.Cancellation)
                : RunAsync(call.Paths(), call, call.Cancellation));
    }

    private static async Task<int> RunOnBranchAsync(ClusterPaths paths, string name, Call call, CancellationToken cancellation)
    {
        await using var branch = await VerifiedBranch.OpenAsync(paths, name, cancellation);
        return await CompareAsync(paths, branch.Status, branch.Volume, call, cancellation);
    }

    private static async Task<int> RunAsync(ClusterPaths paths, Call call, CancellationToken cancellation)
    {
        var status = await ControlClient.StatusAsync(paths, cancellation);
        await using var awake = status.Processes is [{ State: "ready" or "sleeping" or "starting" }, ..] ? await AwakeHold.OpenAsync(paths, status, cancellation) : null;
        status = awake is null ? status : await ControlClient.StatusAsync(paths, cancellation);
        if (status.Phase is not ("Ready" or "Degraded"))
        {
            throw new CliException($"{status.Name} is {status.Phase} ({status.Message}); it can be verified when it serves.");
        }

        return await CompareAsync(paths, status, volume: null, call, cancellation);
    }

    private static async Task<int> CompareAsync(ClusterPaths paths, ClusterStatus status, Guid? volume, Call call, CancellationToken cancellation)
    {
        var spec = ClusterSpec.Load(paths.Spec)!;
        using var verifier = new ClusterVerifier(status, spec with { Volume = volume ?? spec.Volume }, paths.Identity(spec), line =>
        {
            if (!call.IsJson)
            {
                Console.WriteLine(line);
            }
        });
        try
        {
            await verifier.RunAsync(cancellation);
        }
        catch (Exception e) when (e is RpcException or NpgsqlException or HttpRequestException or TimeoutException or OperationCanceledException
            && !cancellation.IsCancellationRequested)
        {
            string reason = e is RpcException refusal ? refusal.Reason() : e.Message;
            throw new CliException($"The verification did not finish ({reason.TrimEnd('.')})", "see ./redoubt status, and try again.");
        }

        var report = verifier.Report;
        if (call.IsJson)
        {
            var result = new
            {
                report.PagesCompared, report.Mismatches, report.AmcheckErrors, report.BrinErrors, report.Warnings,
                Lsn = verifier.At.ToString(), report.Messages, report.Fixes, NotChecked = report.NotChecked.Entries,
            };
            call.Print(new Report(result));
        }
        else
        {
            foreach (object line in report.NotChecked.Entries.Concat<object>(report.Fixes))
            {
                Console.WriteLine(line);
            }

            Console.WriteLine(
                $"{report.PagesCompared} pages compared at {verifier.At}, {report.Mismatches} mismatches, "
                + $"{report.AmcheckErrors} amcheck errors, {report.BrinErrors} BRIN errors, {report.Warnings} warnings");
        }

        return report.Faults == 0 ? 0 : CliException.Failed;
    }
}
