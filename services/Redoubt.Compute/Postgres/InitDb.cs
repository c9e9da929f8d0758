using System.Text;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Declared;
using Redoubt.Postgres;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>Makes a fresh cluster with PostgreSQL's own initdb, and in it the application's role and database, to be imported into storage.</summary>
public sealed class InitDb(ComputeOptions options, OsAccount account)
{
    private const string Superuser = "postgres";
    private static readonly string[] OwnDatabases = ["postgres", "template0", "template1"];
    private readonly ServerProgram _program = new(options, account);

    /// <summary>Runs initdb in a scratch folder, which the caller deletes.</summary>
    /// <exception cref="PostgresException">initdb fails, or the application's names are not possible; the message has PostgreSQL's words.</exception>
    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        string scratch = Path.Combine(options.DataDir, "import");
        if (Directory.Exists(scratch))
        {
            Directory.Delete(scratch, recursive: true);
        }

        PrivateFiles.CreateFolderOf(scratch, account);
        string data = Path.Combine(scratch, "data");
        try
        {
            await RunOnceAsync(data, options.InitDbLocale ?? "C.UTF-8", cancellationToken).ConfigureAwait(false);
        }
        catch (PostgresException e) when (options.InitDbLocale is null && options.InitDbProvider is null && e.Message.Contains("locale", StringComparison.OrdinalIgnoreCase))
        {
            await RunOnceAsync(data, "C", cancellationToken).ConfigureAwait(false);
        }

        if (ApplicationSql() is { Length: > 0 } sql)
        {
            await new SingleUser(_program).RunAsync(data, ["postgres"], sql, new Dictionary<string, string>(), cancellationToken).ConfigureAwait(false);
        }

        return data;
    }

    /// <summary>Made here and never again: what becomes of them later is the user's. The role carries a mark by which it is found under another name.</summary>
    private string ApplicationSql()
    {
        var sql = new StringBuilder();
        bool hasRole = options.AppUser is { } user && user != Superuser;
        if (hasRole)
        {
            string role = Quote.Name(options.AppUser!);
            sql.Append(Sql.Command($"CREATE ROLE {role} LOGIN")).Append(Sql.Command($"COMMENT ON ROLE {role} IS {Quote.Escaped(Accounts.Mark)}"));
        }

        if (options.AppDatabase is { } database && !OwnDatabases.Contains(database))
        {
            sql.Append(Sql.Command($"CREATE DATABASE {Quote.Name(database)}{(hasRole ? $" OWNER {Quote.Name(options.AppUser!)}" : "")}"));
        }

        foreach (var declared in DeclarationFile.Read(options.DeclaredFile).Declared.Databases ?? [])
        {
            if (declared.PostInitSql is [_, ..])
            {
                sql.Append(Sql.Command(PostInitSql.MarkNew(declared.Name, options.Volume)));
            }
        }

        return sql.ToString();
    }

    private async Task RunOnceAsync(string data, string locale, CancellationToken cancellationToken)
    {
        List<string> arguments =
        [
            "--pgdata", data, $"--username={Superuser}", "--auth=trust", $"--encoding={options.InitDbEncoding ?? "UTF8"}", $"--locale={locale}", "--no-sync", "--no-instructions",
            "--set=huge_pages=off", // see HugePageLimit
        ];
        if (options.InitDbProvider is { } provider)
        {
            arguments.Add($"--locale-provider={provider}");
            if (options.InitDbProviderLocale is { } own)
            {
                arguments.Add($"--{provider}-locale={own}");
            }
        }

        if (options.PgVersion >= PgVersion.Pg18)
        {
            arguments.Add("--no-data-checksums");
        }

        var (status, error, output) = await _program.RunAsync("initdb", arguments, "", new Dictionary<string, string>(), cancellationToken).ConfigureAwait(false);
        if (status != 0)
        {
            throw new PostgresException($"initdb failed with status {status}: {(error + output).Trim()}");
        }
    }
}
