using Redoubt.Compute.Configuration;

namespace Redoubt.Compute.Upgrades;

/// <summary>The user's parameters for the old version's scratch server. They are written for the new version.</summary>
internal static class OldParameters
{
    private const string Preloads = "shared_preload_libraries";

    /// <summary>Leaves out the preloading of a library that comes with the upgrade, in an extension image.</summary>
    public static IReadOnlyDictionary<string, string> Of(IReadOnlyDictionary<string, string> user, ComputeOptions options)
    {
        if (!user.TryGetValue(Preloads, out string? libraries))
        {
            return user;
        }

        var kept = libraries.Split(',').Where(library => !IsNew(Path.GetFileNameWithoutExtension(library.Trim().Trim('"'))));
        return new Dictionary<string, string>(user) { [Preloads] = string.Join(',', kept) };

        bool IsNew(string name) => options.Extensions.HasLibrary(name) && !options.OldExtensions.HasLibrary(name)
            && !Directory.EnumerateFiles(Path.Combine(options.Upgrade!.OldBin, ".."), name + ".so", SearchOption.AllDirectories).Any();
    }
}
