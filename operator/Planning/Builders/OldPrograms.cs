using System.Globalization;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>
/// Gives a compute pod the programs of an earlier major version, for pg_upgrade. <c>images/agent.sh</c> copies them out of their image,
/// and they are mounted where Debian has them.
/// </summary>
internal static class OldPrograms
{
    /// <summary>Name of the init container that runs in the old image.</summary>
    public const string Container = "old-programs";

    private const string Script = "/redoubt/agent.sh";
    private const string Programs = "redoubt-old-programs", Share = "redoubt-old-share";

    /// <summary>The folder in which the agent finds the old programs.</summary>
    public static string Bin(int version) => string.Create(CultureInfo.InvariantCulture, $"/usr/lib/postgresql/{version}/bin");

    /// <param name="pod">A pod of the new version.</param>
    /// <param name="old">The images that PostgreSQL ran with in that version.</param>
    /// <param name="environment">The upgrade's variables, with <see cref="Bin"/> as the folder of the old programs.</param>
    public static void AddTo(V1Pod pod, DatabaseCluster cluster, int version, ComputeImages old, UpgradeEnvironment environment)
    {
        var (spec, compute, images) = (pod.Spec, pod.Spec.Containers[0], ComputeImages.Of(pod));
        string major = version.ToString(CultureInfo.InvariantCulture);
        var copier = PodParts.Container(cluster) with
        {
            Resources = PodParts.Resources(cluster.Spec.Compute.Resources),
            VolumeMounts = [PodParts.Mount(Programs, "/old/programs"), PodParts.Mount(Share, "/old/share")],
        };
        spec.InitContainers =
        [
            .. spec.InitContainers ?? [],

            // The script is first copied from the new image. The old image may be the user's, or have a script that is too old.
            copier with { Name = "old-script", Image = images.Agent ?? images.Postgres, Command = ["cp", Script, "/old/programs/"] },
            copier with
            {
                Name = Container,
                Image = old.Postgres,
                Command = ["/old/programs/agent.sh", "old", "/old"],
                Env = [PodParts.Env(Variables.PgVersion, major)],
            },
        ];
        var extensions = new ExtensionVolumes(old.Extensions, ExtensionImages.OldSuffix);
        spec.Volumes = [.. spec.Volumes, PodParts.Scratch(Programs), PodParts.Scratch(Share), .. extensions.Volumes];
        compute.VolumeMounts =
        [
            .. compute.VolumeMounts, PodParts.Mount(Programs, $"/usr/lib/postgresql/{major}", readOnly: true),
            PodParts.Mount(Share, $"/usr/share/postgresql/{major}", readOnly: true), .. extensions.Mounts,
        ];

        // The script is the command even in Redoubt's own image, because it checks that both versions run.
        compute.Command = [Script];
        compute.Env = [.. compute.Env.Where(e => e.Name != Variables.PgBin), .. PodParts.Env(environment.ToVariables())];
        if (old.Extensions is not null)
        {
            compute.Env.Add(PodParts.Env(Variables.UpgradeOldExtensions, old.Extensions));
        }
    }
}
