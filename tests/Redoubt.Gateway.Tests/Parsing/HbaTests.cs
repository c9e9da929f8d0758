using System.Net;
using Redoubt.Control.Gateway;
using Redoubt.Gateway.Hba;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;

namespace Redoubt.Gateway.Tests.Parsing;

/// <summary>Addresses, and rules that the gateway cannot evaluate. Each rule is "type address method"; no case needs DNS.</summary>
public sealed class HbaTests
{
    [Theory]
    [InlineData(true, 1, "Relayed")]
    [InlineData(true, -1, "Scram")]
    [InlineData(false, 1, "Scram")]
    public void Under_md5_only_a_role_with_a_valid_hash_is_relayed(bool hasHash, int validForDays, string method)
    {
        var rule = new HbaRule("host", null, "all", "md5");
        var login = new RoleLogin("app", true, null, [rule])
        {
            HasMd5Password = hasHash,
            ValidUntil = DateTimeOffset.UtcNow.AddDays(validForDays),
        };
        Assert.Equal(method, HbaDecision.Of([rule], login, default!).Method.ToString());
    }

    [Theory]
    [InlineData("10.1.2.3", "host 10.1.2.77/25 trust", "Trust")]
    [InlineData("10.1.2.128", "host 10.1.2.0/25 trust", null)]
    [InlineData("10.1.2.3", "host ::/0 trust", null)]
    [InlineData("fd00::1", "host 0.0.0.0/0 reject; host fd00::/8 md5", "Scram")]
    [InlineData("10.1.2.3", "hostssl all trust; hostgssenc all trust; hostnogssenc all ldap", "Relayed")]
    [InlineData("10.1.2.3", "host samenet trust; host all scram-sha-256", "Scram")]
    [InlineData("10.1.2.3", "host samenet scram-sha-256; host all trust", "Scram")]
    [InlineData("10.1.2.3", "host samehost trust", null)]
    [InlineData("10.1.2.3", "host samenet reject; host all trust", null)]
    [InlineData("10.1.2.3", "host samenet ldap; host all scram-sha-256", null)]
    [InlineData("10.1.2.3", "host samenet ldap; host all ldap", null)]
    [InlineData("10.1.2.3", "host samenet cert; host all trust", null)]
    [InlineData("10.1.2.3", "host 10.0.0.0/99 reject; host all trust", null)]
    [InlineData("10.1.2.3", "hostfuture all trust", null)]
    [InlineData("10.1.2.3", "host all oauth", null)]
    public async Task Client_must_satisfy_every_rule_that_may_apply(string address, string lines, string? method)
    {
        HbaRule[] rules = [.. lines.Split("; ").Select(line => line.Split(' ')).Select(w => new HbaRule(w[0], null, w[1], w[2]))];
        Assert.Equal(method, await DecideAsync(address, rules, isLocal: false));
    }

    [Fact]
    public async Task Samehost_is_evaluated_when_PostgreSQL_runs_on_this_machine() =>
        Assert.Equal("Trust", await DecideAsync("127.0.0.1", [new("host", null, "samehost", "trust")], isLocal: true));

    [Fact]
    public async Task Rule_with_clientcert_admits_nobody() =>
        Assert.Null(await DecideAsync("127.0.0.1", [new("host", null, "all", "trust") { ClientCertificate = true }], isLocal: true));

    private static async Task<string?> DecideAsync(string address, HbaRule[] rules, bool isLocal)
    {
        var request = new HbaRequest(IPAddress.Parse(address), Tls: false, "db");
        var candidates = await HbaMatcher.MatchAsync(rules, request, isLocal, default);
        try
        {
            return HbaDecision.Of(candidates, new RoleLogin("app", true, "verifier", rules), request).Method.ToString();
        }
        catch (RefusedException e) when (e.SqlState == SqlStates.InvalidAuthorization)
        {
            return null;
        }
    }
}
