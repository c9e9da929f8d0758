using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Migration.Catalogs;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Rights;
using Redoubt.Migration.Schemas;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Catalogs;

namespace Redoubt.Migration.Logical;

/// <summary>Accepts a change of one server's schema if the other server has had the same change (docs/decisions/0194).</summary>
internal sealed partial class SchemaMatch(ImportRun run)
{
    /// <summary>By database: the last pair of digests that did not match, and why.</summary>
    private readonly Dictionary<string, (string Digests, Obstacle Obstacle)> _refused = [];

    /// <summary>Counts the accepted changes. Each may have changed rows too.</summary>
    public int Generation { get; private set; }

    /// <summary>Fails if the schemas differ, and keeps the target's holds in step with its schema.</summary>
    public async Task RequireAsync(
        DatabaseRecord database, NpgsqlConnection source, NpgsqlConnection target, CancellationToken cancellation)
    {
        string? ofSource = await run.SchemaChangeAsync(database, source, cancellation);
        if ((ofSource ?? await run.SchemaChangeAsync(database, target, cancellation, isTarget: true)) is not { } change)
        {
            return;
        }

        await DatabaseCopy.HoldAsync(run, database, target, cancellation);
        await Subscriber.PassPoliciesAsync(target, database.Slot, cancellation);

        // Before the dumps, so that a change after them shows.
        var (here, there) = (await CatalogDigest.ReadAsync(source, cancellation), await CatalogDigest.ReadAsync(target, cancellation));
        string digests = $"{here}{there}{run.Skips.Names.Count}";
        if (_refused.TryGetValue(database.Name, out var last) && last.Digests == digests)
        {
            run.Require([last.Obstacle]);
        }

        string changed = $"The {(ofSource is null ? "target" : "source")}'s schema has changed since the copy ({change})";
        var (cluster, other) = run.Record.ClusterIsSource ? (source, target) : (target, source);
        if (other.PostgreSqlVersion.Major > cluster.PostgreSqlVersion.Major)
        {
            throw new CliException($"{changed} in database \"{database.Name}\", and the cluster's pg_dump is too old to compare "
                + "the two servers", "undo that, or cancel and start again.");
        }

        if (await DifferenceAsync(database, source, target, cancellation) is { } name)
        {
            _refused[database.Name] = (digests, new(
                Severity.Blocker, "schema-change", database.Name, $"{changed}, and the {name} differs between the servers.",
                "Make the same change on both servers, or undo it.")
            {
                Subject = await LateSkips.ReplicatedAsync(source, database, [name], cancellation) is [] ? name : null,
            });
            run.Require([_refused[database.Name].Obstacle]);
        }

        Generation++;
        await run.SaveDigestsAsync(database, here, there, cancellation);
    }

    private static Dictionary<string, string> Texts(SchemaDump dump) => (
        from entry in dump.Entries
        where entry is { IsOfDatabase: false, Type: not DumpEntry.Setting } && !Incidental().IsMatch(entry.Name)
        from statement in entry.Statements
        where !SchemaLoad.SetsOwner(statement)
        group NotNullName().Replace(statement, "") by Statements.Plain(entry.Name))
        .ToDictionary(statements => statements.Key, statements => string.Join(';', statements.Order(StringComparer.Ordinal)));

    private static IEnumerable<string> Differing(Dictionary<string, string> one, Dictionary<string, string> other) =>
        one.Keys.Union(other.Keys).Where(name => one.GetValueOrDefault(name) != other.GetValueOrDefault(name));

    /// <summary>The name of an object that differs; null when none does.</summary>
    private async Task<string?> DifferenceAsync(
        DatabaseRecord database, NpgsqlConnection source, NpgsqlConnection target, CancellationToken cancellation)
    {
        var original = await SchemaDump.ReadAsync(run.Host.DumpAsync, run.Source, source, null, cancellation);
        var copy = await SchemaDump.ReadAsync(run.Host.DumpAsync, run.Target, target, null, cancellation);
        var (here, there) = (Texts(original), Texts(copy));
        List<string> suspects = [.. Differing(here, there)];
        string[] releases = [.. Holds.Release(database.Holds?.Where(Holds.IsOfSchema)), .. database.Unpin];

        // An object that only one server has is a certain difference, unless it is a domain's constraint, which a hold can drop.
        string? certain = suspects.Find(name => here.ContainsKey(name) != there.ContainsKey(name) && !name.Contains("domain constraint"))
            ?? Comparisons.Changed(Uses(original), Uses(copy)).FirstOrDefault();
        if (certain is not null || suspects.Count + releases.Length == 0)
        {
            return certain;
        }

        // Versions print one definition differently, and so does one version after a restore. One more restore makes them alike.
        var roles = (await RoleFact.NamesAsync(source, cancellation)).Union(await RoleFact.NamesAsync(target, cancellation));
        await run.InScratchAsync(
            onTarget: false,
            async scratch => (here, there) = (await ReloadAsync(scratch, original, []), await ReloadAsync(scratch, copy, releases)),
            cancellation);
        return Differing(here, there).Concat(suspects.Except(here.Keys)).FirstOrDefault();

        static IEnumerable<(string, string)> Uses(SchemaDump dump) =>
            dump.Uses.Where(use => !use.Name.StartsWith("domain ", StringComparison.Ordinal)).Select(use => (use.Name, use.Operators));

        async Task<Dictionary<string, string>> ReloadAsync(Scratch scratch, SchemaDump dump, string[] then)
        {
            await using var session = await scratch.CreateAsync(dump, roles, cancellation);
            var pins = await Holds.PinsAsync(dump == original ? source : target, null, cancellation);
            await new SchemaLoad(dump, session) { Pins = pins }.RunAsync(dump.Entries.Where(entry => !entry.IsOfDatabase), cancellation);
            foreach (string statement in Holds.Release(pins.Values).Concat(then))
            {
                await session.TryAsync(statement, cancellation);
            }

            return Texts(await SchemaDump.ReadAsync(run.Host.DumpAsync, scratch.Server, session, null, cancellation));
        }
    }

    /// <summary>What a change stream or an extension's version brings.</summary>
    [GeneratedRegex(@"\bpublication redoubt_|^comment on extension ")]
    private static partial Regex Incidental();

    /// <summary>Matches the name of a <c>NOT NULL</c> constraint, which only PostgreSQL 18 keeps.</summary>
    [GeneratedRegex(""" CONSTRAINT (?:"[^"]*")+(?= NOT NULL)""")]
    private static partial Regex NotNullName();
}
