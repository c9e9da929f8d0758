using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Postgres.Libpq;

namespace Redoubt.Cli.Tests;

public sealed class ConninfoTests
{
    [Theory]
    [InlineData("postgres://ann:s3cret@db/shop\n", "db", 5432, "ann", "s3cret", "shop")]
    [InlineData("postgresql://a%40b:s3cret%2F%3B'%20:x@[::1]:6/a%20b?sslmode=verify-full", "::1", 6, "a@b", "s3cret/;' :x", "a b")]
    [InlineData("postgresql:///?host=%2Frun%2Fpg&user=a@b&password=s3cret", "/run/pg", 5432, "a@b", "s3cret", "postgres")]
    [InlineData("postgresql://postgres:s3cret@old-rw.shop:5432/*", "old-rw.shop", 5432, "postgres", "s3cret", "postgres")]
    [InlineData("postgres://ann:s3cret?x@db?require_auth=md5,scram-sha-256&keepalives=0", "db", 5432, "ann", "s3cret?x", "postgres")]
    [InlineData(@"host = db port=6 user=a\ b password='s3cret \'=' dbname='' connect_timeout=3", "db", 6, "a b", "s3cret '=", "postgres")]
    public void Npgsql_gets_every_part_and_nothing_else_shows_the_password(
        string text, string host, int port, string user, string password, string database)
    {
        var uri = Conninfo.Parse(text);
        var settings = new NpgsqlConnectionStringBuilder(uri.ToConnectionString());

        Assert.Equal(
            (host, port, user, password, database),
            (settings.Host, settings.Port, settings.Username, settings.Password, settings.Database));
        Assert.DoesNotContain("s3cret", $"{uri} {uri.ToConninfo()}", StringComparison.Ordinal);
        Assert.Equal(uri.ToString(), Conninfo.Parse(uri.ToString()).ToString());
    }

    [Fact]
    public void The_string_outranks_its_service_which_outranks_the_variables()
    {
        var home = Directory.CreateTempSubdirectory("redoubt-home-");
        try
        {
            File.WriteAllText(Path.Combine(home.FullName, ".pg_service.conf"), "[a]\nhost=no\n[old]\n#\nhost=db\nport=1\n[z]\nuser=no");
            File.WriteAllText(Path.Combine(home.FullName, ".pgpass"), "db:2:*:ann:s3cret");
            File.WriteAllText(Path.Combine(home.CreateSubdirectory(".postgresql").FullName, "root.crt"), "");
            Dictionary<string, string> variables =
                new() { ["HOME"] = home.FullName, ["PGHOST"] = "no", ["PGUSER"] = "ann", ["PGSSLMODE"] = "require" };
            var uri = Conninfo.Parse(ConninfoArgument.Read("service=old port=2", variables.GetValueOrDefault));

            Assert.Equal(("postgresql://ann@db:2/postgres", "s3cret"), (uri.ToString(), uri.Password));
            Assert.Equal(SslMode.VerifyCA, new NpgsqlConnectionStringBuilder(uri.ToConnectionString()).SslMode);
            Assert.Throws<FormatException>(() => ConninfoArgument.Read("service=absent", variables.GetValueOrDefault));
            variables["PGSSLCRL"] = "revoked.pem";
            var refusal = Assert.Throws<FormatException>(() => ConninfoArgument.Read("service=old", variables.GetValueOrDefault));
            Assert.Contains("PGSSLCRL", refusal.Message, StringComparison.Ordinal);
        }
        finally
        {
            home.Delete(recursive: true);
        }
    }

    [Fact]
    public void A_relative_CA_file_is_found_from_another_folder()
    {
        var uri = Conninfo.Parse(Conninfo.WithFullPaths("postgresql://ann@db/shop?sslrootcert=./ca.pem&sslmode=verify-full"));

        Assert.Equal(Path.GetFullPath("ca.pem"), new NpgsqlConnectionStringBuilder(uri.ToConnectionString()).RootCertificate);
    }

    [Theory]
    [InlineData("host=db password=a s3cret", "no list of keyword=value")]
    [InlineData("host=db user=ann password='s3cret", "no list of keyword=value")]
    [InlineData("host=db user=ann sslpassword=s3cret", "has sslpassword, which is not supported")]
    [InlineData("postgresql://ann@db?schema=s3cret", "has schema, which is not supported")]
    [InlineData("postgresql://ann@db?target_session_attrs=standby", "target_session_attrs")]
    [InlineData("postgresql://ann:s3cret/x@db", "special character")]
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
        string message = Assert.Throws<FormatException>(() => Conninfo.Parse(text)).Message;

        Assert.Contains(words, message, StringComparison.Ordinal);
        Assert.DoesNotContain("s3cret", message, StringComparison.Ordinal);
    }
}
