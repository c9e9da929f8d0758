using Npgsql;
using Redoubt.Control.Imports;

namespace Redoubt.Cli.Tests;

public sealed class ServerUriTests
{
    [Theory]
    [InlineData("postgres://ann:s3cret@db/shop\n", "db", 5432, "ann", "s3cret", "shop")]
    [InlineData("postgresql://a%40b:s3cret%2F%3B'%20:x@[::1]:6/a%20b?sslmode=verify-full", "::1", 6, "a@b", "s3cret/;' :x", "a b")]
    [InlineData("postgresql:///?host=%2Frun%2Fpg&user=a@b&password=s3cret", "/run/pg", 5432, "a@b", "s3cret", "postgres")]
    [InlineData("postgresql://postgres:s3cret@old-rw.shop:5432/*", "old-rw.shop", 5432, "postgres", "s3cret", "postgres")]
    public void Npgsql_gets_every_part_and_nothing_else_shows_the_password(
        string text, string host, int port, string user, string password, string database)
    {
        var uri = ServerUri.Parse(text);
        var settings = new NpgsqlConnectionStringBuilder(uri.ToConnectionString());

        Assert.Equal(
            (host, port, user, password, database),
            (settings.Host, settings.Port, settings.Username, settings.Password, settings.Database));
        Assert.DoesNotContain("s3cret", $"{uri} {uri.ToConninfo()}", StringComparison.Ordinal);
        Assert.Equal(uri.ToString(), ServerUri.Parse(uri.ToString()).ToString());
    }

    [Fact]
    public void A_relative_CA_file_is_found_from_another_folder()
    {
        var uri = ServerUri.Parse(ServerUri.WithFullPaths("postgresql://ann@db/shop?sslrootcert=./ca.pem&sslmode=verify-full"));

        Assert.Equal(Path.GetFullPath("ca.pem"), new NpgsqlConnectionStringBuilder(uri.ToConnectionString()).RootCertificate);
    }

    [Theory]
    [InlineData("host=db password=s3cret", "does not begin")]
    [InlineData("postgresql://ann:s3cret/x@db", "special character")]
    [InlineData("postgresql://ann:s3cret?x@db", "special character")]
    [InlineData("postgresql://ann:x@s3cret@db", "special character")]
    [InlineData("postgresql://ann:s3cret", "no user")]
    [InlineData("postgresql://ann:s3cret@", "no host")]
    [InlineData("postgresql://ann:s3cret@a,b", "several hosts")]
    [InlineData("postgresql://ann:s3cret@db:65536", "port")]
    [InlineData("postgresql://ann:s3cret%0A@db", "control character")]
    [InlineData("postgresql://ann@db?s3cret=1", "not supported")]
    [InlineData("postgresql://ann@db?sslmode=s3cret", "sslmode")]
    public void An_error_says_what_is_wrong_and_quotes_nothing(string text, string words)
    {
        string message = Assert.Throws<FormatException>(() => ServerUri.Parse(text)).Message;

        Assert.Contains(words, message, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", message, StringComparison.Ordinal);
    }
}
