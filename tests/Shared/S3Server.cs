using System.Diagnostics;

namespace Redoubt.Shared;

/// <summary>A real server that speaks S3 (s3rver, by npm) with one bucket, on this machine.</summary>
internal sealed class S3Server : IAsyncDisposable
{
    public const string Bucket = "backups";

    /// <summary>The only account that it knows.</summary>
    public const string Key = "S3RVER";
    private const string Package = "s3rver@3.7.1";

    /// <summary>An object of S3 is there whole or not at all. The server writes it as it comes, and keeps what an upload leaves that breaks off: it gets another way of storing.</summary>
    private const string StoresWhole = """
        const { createHash } = require('crypto'), { mkdir, rename, writeFile } = require('fs/promises'), { dirname } = require('path');
        require(process.argv[1].replace(/bin.s3rver.js$/, 'lib/stores/filesystem')).prototype.putObject = async function ({ bucket, key, content, metadata }) {
          const parts = [];
          for await (const part of Buffer.isBuffer(content) ? [content] : content) parts.push(part);
          const whole = Buffer.concat(parts), md5 = createHash('md5').update(whole).digest('hex'), written = this.getResourcePath(bucket, key, 'upload');
          await mkdir(dirname(written), { recursive: true });
          await writeFile(written, whole);
          await this.putMetadata(bucket, key, metadata, md5);
          await rename(written, this.getResourcePath(bucket, key, 'object'));
          return { size: whole.length, md5 };
        };
        """;
    private readonly Process _process;
    private readonly string _folder;

    private S3Server(Process process, string folder, string endpoint) => (_process, _folder, Endpoint) = (process, folder, endpoint);

    /// <summary>Its URL.</summary>
    public string Endpoint { get; }

    /// <summary>Starts it; skips the test where npm is missing.</summary>
    /// <param name="home">Where downloads are kept.</param>
    public static async Task<S3Server> StartAsync(string home)
    {
        var path = Environment.GetEnvironmentVariable("PATH")!.Split(':');
        Assert.SkipUnless(path.Any(folder => File.Exists(Path.Combine(folder, "npm"))), "npm is not installed, and it brings the server that speaks S3");
        var tools = Path.Combine(home, "tools", "s3rver");
        var program = Path.Combine(tools, "node_modules", "s3rver", "bin", "s3rver.js");
        var installed = Path.Combine(tools, "installed");
        if (!File.Exists(installed))
        {
            // Suites run side by side: one installs, the others wait for it.
            const string Once = """[ -e "$0" ] || { npm install --prefix "$1" --no-audit --no-fund --silent "$2" && touch "$0"; }""";
            Directory.CreateDirectory(tools);
            using var install = Process.Start("flock", [tools, "sh", "-c", Once, installed, tools, Package]);
            await install.WaitForExitAsync();
            Assert.Equal(0, install.ExitCode);
        }

        var folder = Directory.CreateTempSubdirectory("redoubt-s3").FullName;
        string storesWhole = Path.Combine(folder, "stores-whole.js");
        await File.WriteAllTextAsync(storesWhole, StoresWhole);
        var process = Process.Start(new ProcessStartInfo("node", ["--require", storesWhole, program, "--directory", Path.Combine(folder, "buckets"), "--address", "127.0.0.1", "--port", "0", "--silent", "--configure-bucket", Bucket])
        {
            RedirectStandardOutput = true,
        })!;
        const string Listening = "S3rver listening on ";
        string? said;
        do
        {
            said = await process.StandardOutput.ReadLineAsync() ?? throw new IOException("s3rver ended at once");
        }
        while (!said.StartsWith(Listening, StringComparison.Ordinal));
        return new S3Server(process, folder, "http://" + said[Listening.Length..]);
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
