using System.Text.Json;
using Redoubt.Control.Environments;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;
using Redoubt.Processes;

namespace Redoubt.Compute.Configuration;

/// <summary>The extension images that are mounted in this pod, and the parameters and variables by which PostgreSQL finds them.</summary>
public sealed class MountedExtensions
{
    /// <summary>The exit status when an image is unusable. The operator then returns to the images that last served.</summary>
    public const int Unusable = 4;

    private const string Requirements = "image volumes need Kubernetes 1.35, or 1.33 with the feature gate ImageVolume, "
        + "and containerd 2.1 or CRI-O 1.31";

    private readonly IReadOnlyList<Mount> _mounts;

    private MountedExtensions(IReadOnlyList<Mount> mounts) => _mounts = mounts;

    public static MountedExtensions None { get; } = new([]);

    /// <exception cref="ConfigurationException">The variable is no list of extensions.</exception>
    public static MountedExtensions Read(Settings settings) => Read(settings, Variables.Extensions, "");

    /// <summary>Those of the major version that an upgrade starts from.</summary>
    /// <exception cref="ConfigurationException">The variable is no list of extensions.</exception>
    public static MountedExtensions ReadOld(Settings settings) => Read(settings, Variables.UpgradeOldExtensions, ExtensionImages.OldSuffix);

    public MountedExtensions And(MountedExtensions others) => new([.. _mounts, .. others._mounts]);

    /// <summary>Why PostgreSQL would lack an extension, as a sentence; null if every image is there with its folders.</summary>
    public string? FindFault() => _mounts.Select(FaultOf).FirstOrDefault(fault => fault is not null);

    public bool HasLibrary(string name) =>
        _mounts.SelectMany(mount => mount.Libraries).Any(folder => File.Exists(Path.Combine(folder, name + ".so")));

    /// <summary>The search paths that replace the user's; none without an image.</summary>
    public IEnumerable<(string Name, string Value)> SearchPaths(IReadOnlyDictionary<string, string> user)
    {
        if (_mounts.Count > 0)
        {
            yield return Join("extension_control_path", _mounts.SelectMany(mount => mount.Controls), "$system");
            yield return Join("dynamic_library_path", _mounts.SelectMany(mount => mount.Libraries), "$libdir");
        }

        // The images come first. Otherwise an image of pgvector would be hidden by the one that comes with PostgreSQL.
        (string, string) Join(string parameter, IEnumerable<string> folders, string builtIn)
        {
            string[] own = user.GetValueOrDefault(parameter, "").Split(':', StringSplitOptions.RemoveEmptyEntries);
            return (parameter, string.Join(':', folders.Concat(own).Append(builtIn).Distinct()));
        }
    }

    /// <summary>Completes the environment of one of PostgreSQL's programs. The agent itself loads nothing from an image.</summary>
    public void AddTo(IDictionary<string, string?> environment)
    {
        foreach (var mount in _mounts)
        {
            Append("LD_LIBRARY_PATH", mount.Inside(mount.Spec.LdLibraryPath));
            Append("PATH", mount.Inside(mount.Spec.BinPath));
            foreach (var variable in mount.Spec.Env ?? [])
            {
                var parts = variable.Value.Split("$${").Select(part => part.Replace("${image_root}", mount.Root, StringComparison.Ordinal));
                environment[variable.Name] = string.Join("${", parts);
            }
        }

        void Append(string name, IEnumerable<string> folders)
        {
            foreach (string folder in folders)
            {
                bool isSet = environment.TryGetValue(name, out string? before) && !string.IsNullOrEmpty(before);
                environment[name] = isSet ? $"{before}:{folder}" : folder;
            }
        }
    }

    private static MountedExtensions Read(Settings settings, string variable, string suffix)
    {
        string folder = (settings.Optional(Variables.ExtensionsDir) ?? ExtensionImages.Folder) + suffix;
        try
        {
            var extensions = ExtensionImages.Parse(settings.Optional(variable)) ?? [];
            return extensions.All(spec => spec is { Name.Length: > 0, Image: not null })
                ? new([.. extensions.Select(spec => new Mount(Path.Combine(folder, spec.Name), spec))])
                : throw new JsonException("An entry lacks its name or its image.");
        }
        catch (JsonException e)
        {
            throw new ConfigurationException($"{variable} must be spec.postgres.extensions as JSON: {e.Message}");
        }
    }

    private static string? FaultOf(Mount mount)
    {
        var spec = mount.Spec;
        string subject = $"The image of extension {spec.Name}";

        // Without the feature gate, the API server drops the volume from the pod. Some container runtimes mount an empty folder.
        if (!Directory.Exists(mount.Root) || !Directory.EnumerateFileSystemEntries(mount.Root).Any())
        {
            return $"{subject} is not mounted at {mount.Root}; {Requirements}.";
        }

        string[] named =
            [.. spec.ExtensionControlPath ?? [], .. spec.DynamicLibraryPath ?? [], .. spec.LdLibraryPath ?? [], .. spec.BinPath ?? []];
        if (Array.Find(named, path => !Directory.Exists(Path.Join(mount.Root, path))) is { } missing)
        {
            return $"{subject} has no folder {missing}; correct that path in spec.postgres.extensions.";
        }

        // A module has no control file, and an extension in SQL has no library.
        bool hasControl = mount.Controls.Any(folder => HasFile(Path.Combine(folder, "extension"), "*.control"));
        return hasControl || mount.Libraries.Any(folder => HasFile(folder, "*.so"))
            ? null
            : $"{subject} has neither share/extension/*.control nor lib/*.so; "
                + "name the folders that stand for share and lib in extension_control_path and dynamic_library_path.";

        static bool HasFile(string folder, string pattern) => Directory.Exists(folder) && Directory.EnumerateFiles(folder, pattern).Any();
    }

    private sealed record Mount(string Root, ExtensionImageSpec Spec)
    {
        public IEnumerable<string> Controls => Inside(Spec.ExtensionControlPath is [_, ..] given ? given : ["share"]);

        public IEnumerable<string> Libraries => Inside(Spec.DynamicLibraryPath is [_, ..] given ? given : ["lib"]);

        public IEnumerable<string> Inside(IList<string>? paths) => (paths ?? []).Select(path => Path.Join(Root, path.Trim('/')));
    }
}
