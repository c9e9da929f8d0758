using Microsoft.AspNetCore.Http;

namespace Redoubt.WebConsole.Server;

/// <summary>Serves the files of the folder <c>Page</c> from inside the assembly. No request reaches the file system.</summary>
internal static class PageFiles
{
    private static readonly Dictionary<string, Reply> All =
        typeof(PageFiles).Assembly.GetManifestResourceNames().ToDictionary(name => name, Read);

    public static Reply? Find(string path) => All.GetValueOrDefault(path == "/" ? "/index.html" : path);

    private static Reply Read(string name)
    {
        using var stream = typeof(PageFiles).Assembly.GetManifestResourceStream(name)!;
        byte[] body = new byte[stream.Length];
        stream.ReadExactly(body);
        string type = Path.GetExtension(name) switch
        {
            ".html" => "text/html",
            ".css" => "text/css",
            ".js" => "text/javascript",
            ".svg" => "image/svg+xml",
            _ => "text/plain",
        };
        return new Reply(StatusCodes.Status200OK, $"{type}; charset=utf-8", body);
    }
}
