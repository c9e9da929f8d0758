using Redoubt.Compute.Configuration;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Environments;
using Redoubt.Control.Postgres;
using Redoubt.Processes;

namespace Redoubt.Compute.Inspection;

/// <summary>
/// The entry point of <c>Redoubt.Compute check-extensions</c>. It proves that the extension images are mounted, and that PostgreSQL can
/// load the libraries that it is to preload. It uses a throwaway data directory, and never contacts storage.
/// </summary>
internal static class ExtensionCheck
{
    private const int WrongSettings = 2;

    /// <summary>A library may also object to parameters that this server lacks. That says nothing about its image.</summary>
    private static readonly string[] LoadFailures = ["could not access file", "could not load library", "incompatible library"];

    private static readonly Dictionary<string, string> NoVariables = [];

    public static async Task<int> RunAsync()
    {
        try
        {
            var settings = new Settings([], Environment.GetEnvironmentVariable);
            var extensions = MountedExtensions.Read(settings);
            if ((extensions.FindFault() ?? await TryPreloadingAsync(settings, extensions)) is not { } fault)
            {
                return 0;
            }

            ClosingWords.Say("redoubt-compute", fault);
            return MountedExtensions.Unusable;
        }
        catch (ConfigurationException e)
        {
            ClosingWords.Say("redoubt-compute", e.Message);
            return WrongSettings;
        }
    }

    /// <returns>Why a library cannot be loaded; null if all can.</returns>
    private static async Task<string?> TryPreloadingAsync(Settings settings, MountedExtensions extensions)
    {
        var user = ParametersFile.Read(settings.Optional(Variables.CheckParameters) ?? "").Parameters;
        string?[] lists = [user.GetValueOrDefault("shared_preload_libraries"), user.GetValueOrDefault("session_preload_libraries")];
        string libraries = string.Join(',', lists.Where(list => !string.IsNullOrWhiteSpace(list)));
        if (libraries.Length == 0)
        {
            return null;
        }

        var account = OsAccount.ForPostgres();
        var program = new ServerProgram(settings.Required(Variables.PgBin), settings.Required(Variables.Shim), extensions, account);
        string data = settings.Required(Variables.DataDir);
        PrivateFiles.CreateFolderOf(data, account);
        string[] initDb = ["--pgdata", data, "--username=postgres", "--auth=trust", "--locale=C", "--no-sync", "--set=huge_pages=off"];
        if (await program.RunAsync("initdb", initDb, "", NoVariables, CancellationToken.None) is (not 0, var failure, _))
        {
            return $"initdb has failed: {failure.Trim().ReplaceLineEndings(" ")}";
        }

        // To compute this size, PostgreSQL loads the libraries. Of two values of a parameter, the later one counts.
        string[] arguments =
        [
            "-C", "shared_memory_size", "-D", data, "-c", "log_line_prefix=", "-c", $"shared_preload_libraries={libraries}",
            "-c", $"dynamic_library_path={user.GetValueOrDefault("dynamic_library_path", "$libdir")}",
            .. extensions.SearchPaths(user).Select(path => $"--{path.Name}={path.Value}"),
        ];
        var (_, error, _) = await program.RunAsync("postgres", arguments, "", NoVariables, CancellationToken.None);
        return ServerWords.LastError(error) is { } said && LoadFailures.Any(words => said.StartsWith(words, StringComparison.Ordinal))
            ? $"PostgreSQL cannot preload {libraries} ({said}); each library needs an image for this major version and OS release."
            : null;
    }
}
