using System.Net;
using System.Text;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cli.Tests;

/// <summary>The build that a user's first command starts.</summary>
[Full]
public sealed class BuildTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-build-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_build_is_named_by_what_its_files_are()
    {
        string program = Path.Combine(_folder, "Redoubt.Storage");
        Assert.StartsWith("release", ServiceBuild.Describe(program), StringComparison.Ordinal);
        File.WriteAllText(program + ".dll", "");
        Assert.StartsWith("development", ServiceBuild.Describe(program), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_advisory_for_a_package_is_a_warning_and_breaks_no_build()
    {
        string source = $"http://127.0.0.1:{FreePorts.Take(1)[0]}/", configuration = Path.Combine(_folder, "nuget.config");
        using var listener = new HttpListener { Prefixes = { source } };
        listener.Start();
        var serving = ServeAdvisoryAsync(listener, source);

        // No package source: what the project needs is in the global packages folder since the tests were built.
        await File.WriteAllTextAsync(configuration, $"""
            <configuration>
              <packageSources><clear /></packageSources>
              <auditSources><clear /><add key="test" value="{source}index.json" allowInsecureConnections="true" /></auditSources>
            </configuration>
            """);
        var restore = await Tool.RunAsync(
            RepositoryLayout.DotnetHost,
            [
                "restore", Path.Combine(RepositoryLayout.Root, "services", "Redoubt.Wal"), "--configfile", configuration,
                "--no-http-cache", "--disable-build-servers", $"-p:ArtifactsPath={_folder}",
            ]);

        // After Stop, disposing would bind the port again, which a child that another test is just starting may still hold.
        listener.Close();
        await serving;
        Assert.True(restore.ExitCode == 0, restore.Output + restore.Error);
        Assert.Contains("warning NU1904", restore.Output, StringComparison.Ordinal);
    }

    /// <summary>A NuGet audit source that knows one critical advisory, for every version of a package of Redoubt.Wal.</summary>
    private static async Task ServeAdvisoryAsync(HttpListener listener, string source)
    {
        try
        {
            while (true)
            {
                var context = await listener.GetContextAsync();
                string body = context.Request.Url!.AbsolutePath switch
                {
                    "/index.json" => $$"""{"version":"3.0.0","resources":[{"@id":"{{source}}pages","@type":"VulnerabilityInfo/6.7.0"}]}""",
                    "/pages" => $$"""[{"@name":"base","@id":"{{source}}base","@updated":"2026-01-01T00:00:00Z"}]""",
                    _ => $$"""{"zstdsharp.port":[{"severity":3,"url":"{{source}}advisory","versions":"[0.0.0, )"}]}""",
                };
                context.Response.Close(Encoding.UTF8.GetBytes(body), willBlock: false);
            }
        }
        catch (Exception e) when (e is HttpListenerException or ObjectDisposedException or InvalidOperationException)
        {
            // The listener has stopped.
        }
    }
}
