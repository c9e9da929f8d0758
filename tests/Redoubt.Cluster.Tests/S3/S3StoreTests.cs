using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Redoubt.Archive.Stores;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cluster.Tests.S3;

/// <summary>The S3 client against the ways in which stores and networks fail.</summary>
public sealed class S3StoreTests : IDisposable
{
    private const string EmptyListing = "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";
    private static readonly CancellationToken None = CancellationToken.None;
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-s3-client-").FullName;

    public S3StoreTests()
    {
        File.WriteAllText(Path.Combine(_folder, "AWS_ACCESS_KEY_ID"), "key");
        File.WriteAllText(Path.Combine(_folder, "AWS_SECRET_ACCESS_KEY"), "secret");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact, Quick]
    public async Task Every_upload_has_its_checksum()
    {
        using var server = new ScriptedServer((_, stream) => ScriptedServer.WriteAsync(stream, ""));
        using var store = Open(server);
        await store.PutAsync("a", "abc"u8.ToArray(), None);
        Assert.Contains("Content-MD5: kAFQmDzST7DWlj99KOF/cg==", Assert.Single(server.Requests), StringComparison.OrdinalIgnoreCase);
    }

    [Fact, Quick]
    public async Task Only_the_first_page_of_a_listing_names_the_key_to_start_after()
    {
        using var server = new ScriptedServer((request, stream) => ScriptedServer.WriteAsync(
            stream,
            request.Contains("continuation-token=next", StringComparison.Ordinal)
                ? "<ListBucketResult><Contents><Key>a</Key></Contents><Contents><Key>b</Key></Contents></ListBucketResult>"
                : "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>next</NextContinuationToken>"
                    + "</ListBucketResult>"));
        using var store = ObjectStores.Open($"s3://bucket?endpoint={server.Endpoint}&region=us-east-1&credentials={_folder}");
        Assert.Equal("b", (await store.ListAsync("", "a", None).SingleAsync()).Name);
        Assert.Equal([true, false], server.Requests.Select(request => request.Contains("start-after=", StringComparison.Ordinal)));
    }

    [Theory, Quick]
    [InlineData("", "")]
    [InlineData("&sse=AES256", ": AES256")]
    [InlineData("&sse=aws:kms&kms-key-id=alias%2Fshop", "-aws-kms-key-id: alias/shop|: aws:kms")]
    public async Task Only_uploads_ask_for_the_server_side_encryption_of_the_URL(string query, string expected)
    {
        const string Header = "x-amz-server-side-encryption";
        using var server = new ScriptedServer((_, stream) => ScriptedServer.WriteAsync(stream, ""));
        using var store = ObjectStores.Open($"s3://bucket?endpoint={server.Endpoint}&region=us-east-1&credentials={_folder}{query}");
        await store.PutAsync("a", "abc"u8.ToArray(), None);
        await store.GetAsync("a", null, None);
        Assert.Equal([expected, ""], server.Requests.Select(request => string.Join('|', Headers(request).Order(StringComparer.Ordinal))));

        static IEnumerable<string> Headers(string request) =>
            from line in request.Split('\n', StringSplitOptions.TrimEntries)
            where line.StartsWith(Header, StringComparison.OrdinalIgnoreCase)
            select line[Header.Length..];
    }

    [Fact, Quick]
    public async Task Keys_that_change_in_their_files_sign_later_requests()
    {
        using var server = new ScriptedServer((_, stream) => ScriptedServer.WriteAsync(stream, ""));
        using var store = Open(server);
        await store.PutAsync("a", "abc"u8.ToArray(), None);
        Assert.Contains("Credential=key/", server.Requests.Last(), StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(_folder, "AWS_ACCESS_KEY_ID"), "rotated");
        await TestCluster.UntilAsync(
            async () =>
            {
                await store.PutAsync("a", "abc"u8.ToArray(), None);
                return server.Requests.Last().Contains("Credential=rotated/", StringComparison.Ordinal);
            },
            "a request with the new key");
    }

    [Fact, Quick]
    public async Task A_body_that_stalls_fails()
    {
        using var server = new ScriptedServer(async (_, stream) =>
        {
            await ScriptedServer.WriteAsync(stream, "0123456789", missing: 90);
            await stream.CopyToAsync(Stream.Null);
        });
        using var store = Open(server, stall: TimeSpan.FromSeconds(2));

        // The same time runs while the client prepares its request, and may end before one is sent.
        await TestCluster.UntilAsync(
            async () =>
            {
                var failure = await Assert.ThrowsAsync<ObjectStoreException>(() => store.GetAsync("a", null, None));
                Assert.Equal("s3://bucket/a: the store stopped answering", failure.Message);
                return !server.Requests.IsEmpty;
            },
            "a request to reach the server");
    }

    [Fact, Quick]
    public async Task A_body_that_breaks_off_is_asked_for_again()
    {
        int answers = 0;
        using var server = new ScriptedServer((_, stream) => ScriptedServer.WriteAsync(stream, "whole", missing: ++answers == 1 ? 5 : 0));
        using var store = Open(server);
        Assert.Equal("whole", Encoding.ASCII.GetString((await store.GetAsync("a", null, None))!.Value));
    }

    [Fact, Quick]
    public async Task Objects_in_a_cold_tier_are_listed_as_such_and_their_read_says_what_to_do()
    {
        static string Entry(string tier) => $"<Contents><Key>{tier}</Key><Size>1</Size><StorageClass>{tier}</StorageClass></Contents>";
        using var server = new ScriptedServer((request, stream) => request.Contains("list-type", StringComparison.Ordinal)
            ? ScriptedServer.WriteAsync(
                stream, $"<ListBucketResult>{Entry("DEEP_ARCHIVE")}{Entry("GLACIER")}{Entry("GLACIER_IR")}</ListBucketResult>")
            : ScriptedServer.WriteAsync(stream, "<Error><Code>InvalidObjectState</Code><Message>no</Message></Error>", status: 403));
        using var store = Open(server);
        Assert.Equal([true, true, false], await store.ListAsync("", "", None).Select(found => found.IsCold).ToListAsync());
        var failure = await Assert.ThrowsAsync<ObjectStoreException>(() => store.GetAsync("GLACIER", null, None));
        Assert.Contains("archive storage class", failure.Message, StringComparison.Ordinal);
    }

    [Fact, Quick]
    public async Task A_private_CA_is_trusted_when_it_is_named_and_otherwise_the_certificate_and_the_setting_are_named()
    {
        using X509Certificate2 certificate = SelfSigned("127.0.0.1"), other = SelfSigned("127.0.0.2");
        using var server = new ScriptedServer((_, stream) => ScriptedServer.WriteAsync(stream, "a"), certificate);
        using var misnamed = new ScriptedServer((_, stream) => ScriptedServer.WriteAsync(stream, "a"), other);
        string file = Path.Combine(_folder, "ca.crt");
        async Task<string> FailureAsync(ScriptedServer of, string? authorities)
        {
            using var refusing = Open(of, authorities);
            return (await Assert.ThrowsAsync<ObjectStoreException>(() => refusing.GetAsync("a", null, None))).Message;
        }

        Assert.Matches(@"certificate \(CN=store.*is not trusted.*AWS_CA_BUNDLE", await FailureAsync(server, null));
        Assert.Contains($"{file} cannot be read", await FailureAsync(server, file), StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, other.ExportCertificatePem());
        Assert.Contains("is not trusted", await FailureAsync(server, file), StringComparison.Ordinal);
        Assert.Contains("is not for 127.0.0.1", await FailureAsync(misnamed, file), StringComparison.Ordinal);
        Assert.Empty(server.Requests.Concat(misnamed.Requests));
        await File.WriteAllTextAsync(file, certificate.ExportCertificatePem());
        using var store = Open(server, file);
        Assert.NotNull(await store.GetAsync("a", null, None));
    }

    [Fact, Quick]
    public void A_directory_bucket_is_refused() => Assert.Contains(
        "general purpose bucket",
        Assert.Throws<FormatException>(() => ObjectStores.Open("s3://backups--usw2-az1--x-s3/shop")).Message,
        StringComparison.Ordinal);

    /// <summary>By the storage program itself, which in the full tier is the native one.</summary>
    [Theory]
    [InlineData("AssumeRoleWithWebIdentity")]
    [InlineData("AssumeRole")]
    public async Task Storage_signs_with_the_keys_of_a_role(string action)
    {
        const string Role = "arn:aws:iam::123456789012:role/backups";
        using var server = new ScriptedServer((request, stream) => ScriptedServer.WriteAsync(
            stream,
            !request.Contains($"Action={action}&", StringComparison.Ordinal) ? EmptyListing
                : $"<{action}Response><{action}Result><Credentials><AccessKeyId>ROLEKEY</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"
                + $"<SessionToken>t</SessionToken><Expiration>{DateTime.UtcNow.AddHours(1):s}Z</Expiration></Credentials>"
                + $"</{action}Result></{action}Response>"));
        string file = Path.Combine(_folder, "identity");
        bool isWeb = action != "AssumeRole";
        await File.WriteAllTextAsync(
            file,
            isWeb ? "token" : $"[own]\naws_access_key_id=a\naws_secret_access_key=b\n[backups]\nrole_arn={Role}\nsource_profile=own\n");
        var run = await Tool.RunAsync(
            "env",
            [
                "-i", $"DOTNET_ROOT={RepositoryLayout.DotnetRoot}", $"HOME={_folder}", "AWS_EC2_METADATA_DISABLED=true",
                "AWS_REGION=us-east-1",
                $"AWS_ENDPOINT_URL={server.Endpoint}", "REDOUBT_ARCHIVE=s3://bucket/shop", $"REDOUBT_ANSWER_FILE={_folder}/answer",
                isWeb ? $"AWS_WEB_IDENTITY_TOKEN_FILE={file}" : $"AWS_SHARED_CREDENTIALS_FILE={file}",
                isWeb ? $"AWS_ROLE_ARN={Role}" : "AWS_PROFILE=backups", RepositoryLayout.Service("Redoubt.Storage"), "locate",
            ]);
        Assert.True(
            server.Requests.Any(request => request.Contains("Credential=ROLEKEY/", StringComparison.Ordinal)),
            run.Error + run.Output + string.Concat(server.Requests));
    }

    private static X509Certificate2 SelfSigned(string address)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=store", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(System.Net.IPAddress.Parse(address));
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    private S3Store Open(ScriptedServer server, string? authorities = null, TimeSpan? stall = null) =>
        new("bucket", "", new S3Access(server.Endpoint, "us-east-1", _folder) { Authorities = authorities })
        {
            StallTimeout = stall ?? TimeSpan.FromSeconds(30),
        };
}
