using System.Diagnostics;
using System.Globalization;
using Npgsql;
using Redoubt.Control.Postgres;
using Redoubt.Control.Values;
using Redoubt.Postgres.Catalogs;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Servers;

/// <summary>One database of the live cluster or of a past state, as a superuser reaches it.</summary>
/// <param name="ConnectionString">An Npgsql connection string for the server.</param>
/// <param name="Bin">Folder with PostgreSQL's programs of that major version.</param>
internal sealed record Database(string ConnectionString, string Bin, string Name)
{
    public const string ApplicationName = "redoubt history";

    /// <summary>With these settings a value has one text, which gives the same value back, and no policy hides a row.</summary>
    public static IReadOnlyList<(string Name, string Value)> ExactText { get; } =
    [
        ("search_path", "pg_catalog,pg_temp"), ("row_security", "off"), ("standard_conforming_strings", "on"),
        ("quote_all_identifiers", "off"), ("DateStyle", "ISO,MDY"), ("IntervalStyle", "postgres"), ("TimeZone", "UTC"),
        ("extra_float_digits", "3"), ("bytea_output", "hex"), ("lc_monetary", "C"), ("xmloption", "content"), ("array_nulls", "on"),
        ("transform_null_equals", "off"),
    ];

    /// <summary>The command writes to it. Sessions bypass a cutover's fence, so each checks for one. A cutover ends older ones.</summary>
    public bool IsWritten { get; init; }

    /// <exception cref="HistoryException">A cutover has fenced that database of the session's server.</exception>
    public static async Task RequireUnfencedAsync(NpgsqlConnection session, string name, CancellationToken cancellation)
    {
        const string IsFenced = $"""
            SELECT true FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase
            WHERE datname = $1 AND 'local_preload_libraries={UserObjects.FenceLibrary}' = ANY (setconfig)
            """;
        if (await session.ScalarAsync<bool>(IsFenced, cancellation, name))
        {
            throw new HistoryException(
                $"Database {UserText.Quote(name)} has moved to another server, which would not get this change",
                "make it there, or first lift the fence with the statements that 'import status' prints.");
        }
    }

    /// <summary>Opens a session without timeouts and with <see cref="ExactText"/>.</summary>
    /// <exception cref="NpgsqlException">The server cannot be reached, or refuses.</exception>
    public async Task<NpgsqlConnection> OpenAsync(CancellationToken cancellation)
    {
        var settings = new NpgsqlConnectionStringBuilder(ConnectionString)
        {
            Database = Name,
            ApplicationName = ApplicationName,
            Pooling = false,
            CommandTimeout = 0,
            IncludeErrorDetail = true,
            ["Server Compatibility Mode"] = "NoTypeLoading",
        };
        settings.Options = Options(settings);
        var connection = new NpgsqlConnection(settings.ConnectionString);
        return await connection.SetUpAsync(async () =>
        {
            await connection.OpenAsync(cancellation);
            if (IsWritten)
            {
                await RequireUnfencedAsync(connection, Name, cancellation);
            }
        });
    }

    /// <summary>Prepares a client program, such as <c>pg_dump</c>, that connects to this database.</summary>
    public ProcessStartInfo Client(string program, IEnumerable<string> arguments)
    {
        var settings = new NpgsqlConnectionStringBuilder(ConnectionString);
        var start = new ProcessStartInfo(Path.Combine(Bin, program), arguments);
        foreach (string inherited in start.Environment.Keys.Where(key => key.StartsWith("PG", StringComparison.Ordinal)).ToArray())
        {
            start.Environment.Remove(inherited);
        }

        start.Environment["PGHOST"] = settings.Host;
        start.Environment["PGPORT"] = settings.Port.ToString(CultureInfo.InvariantCulture);
        start.Environment["PGUSER"] = settings.Username;
        start.Environment["PGPASSWORD"] = settings.Password;
        start.Environment["PGDATABASE"] = Name;
        start.Environment["PGOPTIONS"] = Options(settings);
        start.Environment["PGAPPNAME"] = ApplicationName;
        foreach (var (name, value) in settings.ProofVariables())
        {
            start.Environment[name] = value;
        }

        return start;
    }

    /// <summary>Only the name, so that the password is never printed.</summary>
    public override string ToString() => Name;

    private static string Options(NpgsqlConnectionStringBuilder settings) =>
        NeutralSession.Options([.. NeutralSession.Settings, .. ExactText, ("jit", "off")], settings.Username!) + $" {settings.Options}";
}
