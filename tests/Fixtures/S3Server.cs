using System.Diagnostics;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Redoubt.Local.Children;

namespace Redoubt.Shared;

/// <summary>A real server that speaks S3, MinIO or SeaweedFS from conda-forge, with one bucket.</summary>
internal sealed class S3Server : IAsyncDisposable
{
    public const string Bucket = "backups";

    /// <summary>Access key and secret key of its only account.</summary>
    public const string Key = "redoubt-tester";

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-s3").FullName;
    private Process? _process;

    private S3Server(string host, int port)
    {
        Endpoint = $"http://{host}:{port}";
        Client = new AmazonS3Client(
            new BasicAWSCredentials(Key, Key),
            new AmazonS3Config { ServiceURL = Endpoint, ForcePathStyle = true, AuthenticationRegion = "us-east-1", MaxErrorRetry = 0 });
        File.WriteAllText(Path.Combine(_folder, "AWS_ACCESS_KEY_ID"), Key);
        File.WriteAllText(Path.Combine(_folder, "AWS_SECRET_ACCESS_KEY"), Key);
    }

    /// <summary>Its URL.</summary>
    public string Endpoint { get; }

    /// <summary>For what a bucket's owner does.</summary>
    public AmazonS3Client Client { get; }

    /// <summary>Starts it; skips the test where it cannot be had.</summary>
    /// <param name="product"><c>minio</c> or <c>seaweedfs</c>.</param>
    /// <param name="locked">Whether the bucket has versioning, and Object Lock with a default retention.</param>
    /// <param name="host">The address that MinIO listens on.</param>
    public static async Task<S3Server> StartAsync(string product = "minio", bool locked = false, string host = "127.0.0.1")
    {
        string program = product == "minio" ? await CondaForge.RequireAsync("minio", "minio", "minio-server", "minio-client")
            : await CondaForge.RequireAsync("weed", "seaweedfs", "seaweedfs");
        int[] ports = FreePorts.Take(8);
        string arguments = product == "minio" ? $"server --quiet --certs-dir certs --address {host}:{ports[0]} data"
            : $"server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.peers=none -master.telemetry=false -master.volumeSizeLimitMB=64 "
            + $"-volume.max=32 -volume.minFreeSpace=1MiB -s3 -s3.port={ports[0]} -s3.port.grpc={ports[1]} -s3.port.iceberg=0 "
            + $"-master.port={ports[2]} -master.port.grpc={ports[3]} -volume.port={ports[4]} -volume.port.grpc={ports[5]} "
            + $"-filer.port={ports[6]} -filer.port.grpc={ports[7]} -filer.localSocket=filer.sock -s3.localSocket=s3.sock";
        var server = new S3Server(host, ports[0]);
        try
        {
            server.Start(program, arguments);
            await server.MakeBucketAsync(locked);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>The URL of a prefix in its bucket, with endpoint and keys.</summary>
    public string Url(string prefix) => $"s3://{Bucket}/{prefix}?endpoint={Endpoint}&credentials={_folder}";

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        if (_process is not null)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
            _process.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private void Start(string program, string arguments) => _process = Process.Start(
        new ProcessStartInfo("sh", ["-c", "exec \"$0\" \"$@\" >log 2>&1", program, .. arguments.Split(' ')])
        {
            WorkingDirectory = _folder,
            Environment =
            {
                ["HOME"] = _folder, ["MINIO_UPDATE"] = "off", ["MINIO_BROWSER"] = "off", ["MINIO_CALLHOME_ENABLE"] = "off",
                ["MINIO_ROOT_USER"] = Key, ["MINIO_ROOT_PASSWORD"] = Key, ["MINIO_CI_CD"] = "on",
                ["AWS_ACCESS_KEY_ID"] = Key, ["AWS_SECRET_ACCESS_KEY"] = Key, ["AWS_EC2_METADATA_DISABLED"] = "true",
            },
        });

    private async Task MakeBucketAsync(bool locked)
    {
        string refusal = "";
        await Wait.UntilAsync("the S3 server to make a bucket", IsMadeAsync, describe: DescribeAsync);
        if (locked)
        {
            var rule = new ObjectLockRule { DefaultRetention = new() { Mode = ObjectLockRetentionMode.Governance, Days = 1 } };
            _ = await Client.PutObjectLockConfigurationAsync(new PutObjectLockConfigurationRequest
            {
                BucketName = Bucket,
                ObjectLockConfiguration = new() { ObjectLockEnabled = ObjectLockEnabled.Enabled, Rule = rule },
            });
        }

        async Task<bool> IsMadeAsync()
        {
            try
            {
                _ = await Client.PutBucketAsync(
                    new PutBucketRequest { BucketName = Bucket, ObjectLockEnabledForBucket = locked ? true : null });
                return true;
            }
            catch (Exception e) when (e is HttpRequestException or AmazonServiceException or IOException)
            {
                refusal = e.Message;
                if (_process!.HasExited)
                {
                    Assert.Fail(await DescribeAsync());
                }

                return false;
            }
        }

        async Task<string> DescribeAsync() => $"{refusal}\n{await File.ReadAllTextAsync(Path.Combine(_folder, "log"))}";
    }
}
