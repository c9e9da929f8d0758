using Redoubt.Control.Values;
using Redoubt.Postgres;

namespace Redoubt.Local.Clusters;

/// <summary>Decides whom a local cluster admits after the rules of its manifest: <c>up --auth</c>.</summary>
internal static class LocalAuth
{
    public const string Password = "password", Trust = "trust", Variable = "REDOUBT_AUTH";

    private const string TrustRules = "host all,replication all 127.0.0.1/32 trust\nhost all,replication all ::1/128 trust\n";

    /// <summary>The spec with the rules that are in the cluster's pg_hba.conf, whichever release wrote them.</summary>
    public static ClusterSpec AsStarted(ClusterSpec spec, ClusterPaths paths) =>
        spec with { Trusts = SecretFolder.Read(paths.Hba)?.EndsWith(TrustRules, StringComparison.Ordinal) ?? spec.Trusts };

    /// <summary>The spec with which a cluster starts: with its own choice, or else with that of <see cref="Variable"/>.</summary>
    public static ClusterSpec AtStart(ClusterSpec spec) => (spec.Auth ?? Environment.GetEnvironmentVariable(Variable)) switch
    {
        null or "" or Password => spec with { Trusts = false },
        Trust => spec with { Trusts = true },
        var other => throw CliException.Usage($"{Variable} is {UserText.Quote(other)}", $"use {Password} or {Trust}."),
    };

    /// <summary>The lines of pg_hba.conf that follow the manifest's.</summary>
    /// <param name="ownRoles">Roles that have their own passwords in a branch. They always need them.</param>
    public static string Rules(ClusterSpec spec, params string[] ownRoles)
    {
        string quoted = string.Join(',', ownRoles.Select(Quote.Name)); // pg_hba.conf doubles a quote, as SQL does
        return spec.Trusts ? (quoted.Length == 0 ? "" : PasswordRule(quoted)) + TrustRules : PasswordRule("all");
    }

    private static string PasswordRule(string roles) => $"host all,replication {roles} all scram-sha-256\n";
}
