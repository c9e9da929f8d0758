using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Redoubt.Kubectl.Conversion.Fields;

namespace Redoubt.Kubectl.Conversion.Mappings;

/// <summary>PostgreSQL's version, its image and the images of extensions.</summary>
internal static partial class ImageMapping
{
    private const int OldestSource = 14;
    private const int Oldest = 17;
    private const int NewestStable = 18;
    private const int Newest = 19;
    private const string DefaultImage = "The default image has the contrib modules and pgvector.";

    private static readonly string[] ExtensionFields =
        ["extension_control_path", "dynamic_library_path", "ld_library_path", "bin_path", "env"];

    public static void Apply(ClusterDraft draft)
    {
        var catalog = draft.Old["imageCatalogRef"];
        var image = catalog.Exists ? draft.Cluster.Root["status.image"] : draft.Old["imageName"];
        long? major = catalog.Exists ? catalog["major"].TakeNumber() : MajorOf(image);
        if (major is < OldestSource or > Newest)
        {
            (catalog.Exists ? catalog : image).Refuse(
                $"is PostgreSQL {major}, and an import takes {OldestSource} to {Newest}; upgrade the old cluster, or dump and restore");
        }

        long version = Math.Max(major ?? NewestStable, Oldest);
        draft.Spec.Put("postgres.version", version);
        if (major is null)
        {
            draft.Notes.Add(
                $"The manifest names no version, so the new cluster has PostgreSQL {version}, which imports {OldestSource} to {version}. "
                + $"{DefaultImage} To keep the version and the image, convert the output of kubectl get -o yaml.");
        }
        else if (major < Oldest)
        {
            draft.Notes.Add($"PostgreSQL {major} is imported into {version}, the oldest that Redoubt runs. Test the application on it.");
            (catalog.Exists ? catalog : image).Omit(Reason.Unsupported(
                $"The image has PostgreSQL {major}. {DefaultImage} "
                + $"For other extensions or locales, write an image of {version} in spec.postgres.image."));
        }
        else if (image.Take() is { } name)
        {
            draft.Spec.Put("postgres.image", name);
            catalog.OmitRest(Reason.Needless("The status names the catalog's image, which is carried."));
        }
        else
        {
            catalog.OmitRest(Reason.Unsupported(
                $"Redoubt has no image catalogs. {DefaultImage} For other extensions or locales, write the image in spec.postgres.image."));
        }

        if (version > NewestStable)
        {
            draft.Notes.Add($"Redoubt runs PostgreSQL {version} as a preview.");
        }

        MapExtensions(draft);
        draft.Spec.Put("images.pullPolicy", draft.Old["imagePullPolicy"].Take());
        foreach (var secret in draft.Old["imagePullSecrets"].Items)
        {
            draft.Spec.Append("images.pullSecrets", secret.TakeName());
        }
    }

    /// <summary>As in CloudNativePG, the tag begins with the major version.</summary>
    private static long? MajorOf(Field image)
    {
        if (image.Take() is not { } name)
        {
            return null;
        }

        if (TagPattern().Match(name.Split('@')[0]) is { Success: true } tag)
        {
            return long.Parse(tag.Groups[1].Value, CultureInfo.InvariantCulture);
        }

        if (image.TakeLiteral() is not null)
        {
            image.Refuse("has no tag that begins with PostgreSQL's version; write one such as :17.5");
        }

        return null;
    }

    private static void MapExtensions(ClusterDraft draft)
    {
        foreach (var extension in draft.Old["postgresql.extensions"].Items)
        {
            if (extension["image.reference"].Take() is not { } reference)
            {
                extension.Omit(Reason.Unsupported(
                    "The images of these extensions are in a catalog. Add each with its image.reference to spec.postgres.extensions."));
                continue;
            }

            var entry = new JsonObject { ["name"] = extension.TakeName() };
            entry.Put("image.reference", reference);
            entry.Put("image.pullPolicy", extension["image.pullPolicy"].Take());
            Array.ForEach(ExtensionFields, field => entry.Put(field, extension[field].TakeWhole()));
            draft.Spec.Append("postgres.extensions", entry);
        }
    }

    [GeneratedRegex(@":([0-9]{1,3})(?![0-9])[^/:]*\z")]
    private static partial Regex TagPattern();
}
