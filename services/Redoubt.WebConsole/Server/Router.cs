using Microsoft.AspNetCore.Http;

namespace Redoubt.WebConsole.Server;

internal sealed class Router(string token, ConsoleApi api)
{
    public Task ServeAsync(HttpContext context) => Task.FromResult((token, api, context));
}
