using Redoubt.Gateway.Tests.Harness;

namespace Redoubt.Gateway.Tests.Login;

/// <summary>One PostgreSQL 17 with a role for each kind of rule. It sees the gateway at 127.0.0.1.</summary>
[CollectionDefinition(nameof(LoginDatabase))]
public sealed class LoginDatabase : IAsyncLifetime, ICollectionFixture<LoginDatabase>
{
    /// <summary>A client address that is not the gateway's.</summary>
    public const string Elsewhere = "127.0.0.2";

    public static readonly string LongName = new('n', 63);

    private const string Hba = """
        host all trusting all trust
        host all near 127.0.0.2/32 reject
        host all near all trust
        host all far,rotating 127.0.0.1/32 trust
        host all lazy 127.0.0.2/32 trust
        host all clear all password
        host all skewed 127.0.0.2/32 password
        host all skewed all trust
        host all mixed 127.0.0.2/32 password
        hostnossl all secure all reject
        host postgres barred all reject
        host all identified all ident
        host all hashed all md5
        host replication streamer all scram-sha-256
        """;

    internal TestDatabase Database { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Database = await TestDatabase.CreateAsync(17, hba: Hba);
        string[] roles =
        [
            "trusting", "near", "far", "rotating", "lazy", "clear", "skewed", "mixed", "secure", "barred", "identified", "streamer",
            "expired", "limited", LongName,
        ];
        await Database.ExecuteAsync(
            string.Concat(roles.Select(role => $"create role {role} login password '{TestDatabase.Password}';"))
            + "alter role expired valid until '2001-01-01'; alter role streamer replication; alter role limited connection limit 0;"
            + $"create role blank login; set password_encryption = md5; create role hashed login password '{TestDatabase.Password}'");
    }

    public ValueTask DisposeAsync() => Database.DisposeAsync();
}
