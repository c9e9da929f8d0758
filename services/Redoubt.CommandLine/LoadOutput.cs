using Redoubt.Control.Load;
using Redoubt.Control.Load.Drawing;

namespace Redoubt.CommandLine;

/// <summary>The terminal of the command <c>load</c>.</summary>
internal static class LoadOutput
{
    /// <summary>Asks the platform's reader for the report, and prints it on standard output.</summary>
    public static async Task PrintAsync(LoadArguments arguments, LoadQuery query, string cluster, Func<LoadQuery, Task<LoadReport>> read)
    {
        var screen = Screen.Of(Console.IsOutputRedirected ? null : Console.WindowWidth, Environment.GetEnvironmentVariable);
        await Console.Out.WriteAsync(await LoadPage.RenderAsync(arguments, query, cluster, screen, read));
    }
}
