using System.CommandLine;
using Redoubt.CommandLine;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;
using Redoubt.Local.Requests;
using Redoubt.Local.Snapshots;
using Redoubt.Local.Up;

namespace Redoubt.Cli.Commands;

/// <summary><c>./redoubt snapshot restore</c>.</summary>
internal static class SnapshotRestoreCommand
{
    public static Command Create()
    {
        var (name, dir) = (ClusterOptions.Name(), ClusterOptions.Dir());
        var snapshot = new Argument<string>("NAME") { Description = "Snapshot name." };
        var restored = SharedOptions.NewCluster().AsRequired();
        var restoredDir = ClusterOptions.NewDir();
        var port = new Option<int?>("--port") { Description = "PostgreSQL port. If it is in use, the next free one is taken (default: the source's)." };
        var groups = new Option<int?>("--groups") { Description = "Number of protection groups (default: the source's)." };
        var detach = new Option<bool>("--detach") { Description = "Leave the cluster running in the background." };
        var file = new Option<string?>("--file", "-f") { Description = "DatabaseCluster manifest for the new cluster, or - for standard input (default: the source's settings)." };
        var key = new Option<string?>("--archive-key") { Description = "Key file for the archive in the manifest's spec.objectStore." };
        var command = new Command(
            "restore", $"{SharedVerbs.Summary("snapshot restore")}\n\nExample: ./redoubt snapshot restore before-upgrade --as trial --detach")
        {
            snapshot, restored, restoredDir, port, groups, file, key, detach, name, dir,
        };
        command.SetAction(async (parsed, cancellation) =>
        {
            var source = ClusterOptions.Paths(parsed, name, dir);
            string wanted = parsed.GetValue(restored)!;
            var paths = ClusterPaths.Of(wanted, parsed.GetValue(restoredDir));
            if (parsed.GetValue(file) is { } manifest)
            {
                var request = new UpRequest(wanted)
                {
                    Port = parsed.GetValue(port), Groups = parsed.GetValue(groups), ArchiveKey = parsed.GetValue(key), Manifest = await ManifestReader.ReadAsync(manifest, wanted, cancellation),
                };
                SnapshotRestore.RequireNew(wanted, paths);
                _ = await ControlClient.StatusAsync(source, cancellation);
                var of = ClusterSpec.Load(source.Spec)!.HolderOf(parsed.GetValue(snapshot)!);
                using var secrets = new DesiredSecrets(request, null, paths, isSourceNamed: true);
                request = request with { Secrets = secrets };
                var described = ManifestBootstrap.Inheriting(RestoreWithManifest.Describe(request, "the snapshot that is named"), of, request) with
                {
                    Copies = request.Manifest.Number("spec.storage.copies") ?? of.Copies,
                    Port = request.Port ?? of.Port,
                };
                described = await SnapshotRestore.PrepareAsync(source, parsed.GetValue(snapshot)!, described, paths, cancellation);
                return await ClusterStart.StartAsync(described, paths, parsed.GetValue(detach), cancellation, request.Manifest);
            }

            parsed.WarnNoEffect("without --file: the new cluster has no archive", key);
            var spec = await SnapshotRestore.PrepareAsync(source, parsed.GetValue(snapshot)!, wanted, paths, parsed.GetValue(port), parsed.GetValue(groups), cancellation);
            return await ClusterStart.StartAsync(spec, paths, parsed.GetValue(detach), cancellation);
        });
        return command;
    }
}
