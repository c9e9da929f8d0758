using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.Migration.Catalogs;
using Redoubt.Migration.Checks;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Schemas;

/// <summary>Loads a schema dump, in a rehearsal or for real. It goes on after a failed entry, so that one run reports them all.</summary>
/// <param name="target">A session in the new database. The dump's <c>SET</c> statements stay in effect in it afterwards.</param>
internal sealed partial class SchemaLoad(SchemaDump dump, NpgsqlConnection target)
{
    private static readonly string[] AlreadyThere =
    [
        PostgresErrorCodes.DuplicateTable, PostgresErrorCodes.DuplicateObject, PostgresErrorCodes.InvalidTableDefinition,
        PostgresErrorCodes.DuplicateFunction,
    ];

    /// <summary>What has failed, with the address of its object in the dumped database.</summary>
    public List<((uint Class, uint Id) Address, Obstacle Obstacle)> Found { get; } = [];

    /// <summary>By a function's OID: the hold that sets its <c>search_path</c>, which is applied as soon as the function exists.</summary>
    public Dictionary<uint, Hold> Pins { get; init; } = [];

    /// <summary>An earlier run may have created some of the objects. pg_dump names each, so one that exists is the same.</summary>
    public bool Resumes { get; init; }

    public static bool SetsOwner(string statement) => Owner().IsMatch(statement);

    /// <summary>Commits each statement by itself, because one transaction could not lock all tables of a large schema.</summary>
    public async Task RunAsync(IEnumerable<DumpEntry> entries, CancellationToken cancellation)
    {
        const string SetPath = "SELECT pg_catalog.set_config('search_path', $1, false)";
        foreach (var entry in entries.Where(entry => target.PostgreSqlVersion.Major >= 17 || entry.Tag != "SET transaction_timeout = 0"))
        {
            if (entry.Path.Length > 0)
            {
                await target.ExecuteAsync(SetPath, cancellation, entry.Path);
            }

            var error = await FailureAsync(entry, cancellation);
            if (entry.Path.Length > 0)
            {
                await target.ExecuteAsync(SetPath, cancellation, "");
            }

            if (error is not null)
            {
                Add(entry, "cannot be created", error);
            }
            else if (entry.Type == "FUNCTION" && Pins.TryGetValue(entry.Address.Id, out var pin))
            {
                await target.RunAsync(pin.Apply, cancellation);
            }
        }
    }

    /// <summary>After all entries: names the objects that have got other operators than they had.</summary>
    public async Task CompareAsync(CancellationToken cancellation)
    {
        var loaded = (await SchemaDump.UsesAsync(target, cancellation)).Select(use => (use.Name, use.Operators));
        foreach (string name in Comparisons.Changed(dump.Uses.Select(use => (use.Name, use.Operators)), loaded))
        {
            string problem = $"The {name} would compare values with another operator on the target.";
            var obstacle = new Obstacle(Severity.Blocker, "meaning", dump.Database, problem, $"{Comparisons.Fix}.")
            {
                Subject = dump.Entries.Any(entry => entry.Name == name) ? name : null,
            };
            Found.Add((dump.Uses.Find(use => use.Name == name).Address, obstacle));
        }
    }

    public void Add(DumpEntry entry, string what, PostgresException error)
    {
        string fix = error.SqlState switch
        {
            PostgresErrorCodes.InsufficientPrivilege => "Connect to the target as a user who may do that.",
            PostgresErrorCodes.ExternalRoutineException => "Install what it needs on the target.",
            ['2', '2' or '3', ..] => "Correct its values on the source.",
            _ => $"Change it on the source, so that PostgreSQL {target.PostgreSqlVersion.Major} takes it with an empty search_path.",
        };
        bool blocks = entry.Type != "COMMENT";
        string problem = $"The {entry.Name} {what} on the target: {error.MessageText}.";
        Found.Add((entry.Address, new(blocks ? Severity.Blocker : Severity.Warning, "schema", dump.Database, problem, fix)
        {
            Subject = blocks ? entry.Name : null,
        }));
    }

    private async Task<PostgresException?> FailureAsync(DumpEntry entry, CancellationToken cancellation)
    {
        foreach (string statement in entry.Statements)
        {
            try
            {
                await target.RunAsync(Resumes ? statement : Statements.Contained(statement), cancellation);
            }
            catch (PostgresException e) when (e.IsRefusal())
            {
                // A failed change of owner is ignored here, because the copy of the privileges compares the owners afterwards.
                if (!SetsOwner(statement) && !(Resumes && AlreadyThere.Contains(e.SqlState)))
                {
                    return e;
                }
            }
        }

        return null;
    }

    [GeneratedRegex("""^ALTER .* OWNER TO (?:"[^"]*")+\z""", RegexOptions.Singleline)]
    private static partial Regex Owner();
}
