namespace Redoubt.Compute.Postgres;

/// <summary>Works around the dynamic loader, which splits <c>LD_PRELOAD</c> at spaces without quoting, but not its search path.</summary>
internal static class Preload
{
    private const string Libraries = "LD_PRELOAD";
    private const string SearchPath = "LD_LIBRARY_PATH";

    /// <summary>Where the path of the preloaded library has a space, names it by its file and puts its folder on the search path.</summary>
    public static void AllowSpaces(IDictionary<string, string?> environment)
    {
        if (environment.TryGetValue(Libraries, out string? library) && library is not null && library.Contains(' '))
        {
            string rest = environment.TryGetValue(SearchPath, out string? path) && !string.IsNullOrEmpty(path) ? $":{path}" : "";
            environment[SearchPath] = Path.GetDirectoryName(library) + rest;
            environment[Libraries] = Path.GetFileName(library);
        }
    }
}
