using Redoubt.Archive;
using Redoubt.Archive.Stores;

namespace Redoubt.Storage.Tests;

/// <summary>Where an archive is, as a URL says it, and its key.</summary>
public sealed class ObjectStoresTests
{
    [Fact]
    public void A_URL_may_say_how_its_bucket_is_reached() => Assert.Equal(
        new S3Access("https://minio:9000/x", "eu", "/keys"), S3Access.Parse("?endpoint=https%3A%2F%2Fminio%3A9000%2Fx&region=eu&credentials=/keys"));

    [Theory]
    [InlineData("s3://bucket?endpoint=minio", "not a URL")]
    [InlineData("s3://bucket?password=x", "write endpoint=URL")]
    [InlineData("s3://bucket?credentials=here", "credentials=/FOLDER")]
    [InlineData("s3://bucket?sse=kms", "write sse=AES256")]
    [InlineData("s3://bucket?sse=AES256&kms-key-id=a", "add sse=aws:kms")]
    [InlineData("file:///folder?region=eu", "write s3://bucket/prefix")]
    public void A_URL_that_says_something_else_is_refused_with_advice(string url, string advice) =>
        Assert.Contains(advice, Assert.Throws<FormatException>(() => ObjectStores.Open(url)).Message, StringComparison.Ordinal);

    [Fact]
    public void A_key_that_comes_later_is_taken_up_and_until_then_nothing_is_written_without_it()
    {
        string file = Path.GetTempFileName();
        try
        {
            var seal = ObjectSeal.FromFileWhenThere(file);
            Assert.Contains("holds no key", Assert.Throws<ArchiveException>(() => seal.Seal("a", "b"u8)).Message, StringComparison.Ordinal);
            File.WriteAllText(file, new string('5', 64));
            Assert.Equal("b"u8, ObjectSeal.FromFile(file).Open("a", seal.Seal("a", "b"u8)).Span);
        }
        finally
        {
            File.Delete(file);
        }
    }
}
