using k8s.Models;
using Redoubt.Control.Postgres;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>The image volumes of <c>spec.postgres.extensions</c>, given as <see cref="ExtensionImages"/> writes them.</summary>
/// <param name="suffix">Empty, or <see cref="ExtensionImages.OldSuffix"/>.</param>
internal sealed class ExtensionVolumes(string? extensions, string suffix = "")
{
    public IEnumerable<V1Volume> Volumes => (ExtensionImages.Parse(extensions) ?? []).Select((extension, index) => new V1Volume
    {
        Name = NameOf(index),
        Image = new V1ImageVolumeSource { Reference = extension.Image.Reference, PullPolicy = extension.Image.PullPolicy },
    });

    public IEnumerable<V1VolumeMount> Mounts => (ExtensionImages.Parse(extensions) ?? []).Select(
        (extension, index) => PodParts.Mount(NameOf(index), $"{ExtensionImages.Folder}{suffix}/{extension.Name}", readOnly: true));

    /// <summary>An extension's name may have underscores, and a volume's may not.</summary>
    private string NameOf(int index) => $"redoubt-extension{suffix}-{index}";
}
