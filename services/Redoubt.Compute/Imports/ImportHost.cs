using System.Text;
using Npgsql;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Upgrades;
using Redoubt.Control.Imports;
using Redoubt.Migration.Logical;
using Redoubt.Postgres.Libpq;
using Redoubt.Processes;

namespace Redoubt.Compute.Imports;

/// <summary>Gives a logical import access to one run of the primary's PostgreSQL.</summary>
/// <param name="login">A login of its own, because the import drops and creates the databases that a login remembers.</param>
/// <param name="account">Runs <c>pg_dump</c> and the scratch server.</param>
/// <param name="parameters">The user's parameters that are in force.</param>
internal sealed partial class ImportHost(
    ComputeOptions options,
    AgentLogin login,
    DataDirectory directory,
    OsAccount account,
    IReadOnlyDictionary<string, string> parameters,
    ServerOutput output,
    Action<ImportReport?> publish,
    ILogger logger) : IImportHost
{
    /// <summary>How many tables of one database the scratch server can dump.</summary>
    private const int ScratchRelations = 20_000;

    private ImportReport? _logged;

    public string ConnectionString => login.ConnectionString(login.Role, login.Database);

    public string? WorkerError => output.WorkerErrors.Last;

    public Task<NpgsqlConnection> OpenAsync(CancellationToken cancellation) => login.OpenAsync(cancellation);

    public ImportOrder? ReadOrder() => options.Import.ReadOrder();

    public Conninfo? ReadUri() => options.Import.ReadUri();

    public async Task<(int Status, string Error, string Output)> DumpAsync(
        IEnumerable<string> arguments, string? password, CancellationToken cancellation) =>
        !File.Exists(Path.Combine(options.PgBin, "pg_dump")) ? (127, "pg_dump is missing", "")
        : await new ServerProgram(options, account) { Folder = directory.Root }.RunAsync("pg_dump",
            arguments, "", new Dictionary<string, string> { ["PGPASSWORD"] = password ?? "" }, cancellation);

    public async Task InScratchServerAsync(Func<string?, Task> work, CancellationToken cancellation)
    {
        const string Superuser = "postgres";
        var scratch = new ScratchFolder(options, account, "rehearsal");
        scratch.Create();
        try
        {
            await using var guard = new OrphanGuard(scratch, cancellation);
            await scratch.InitializeAsync(Superuser, cancellation);
            var files = new DataDirectory(scratch.New, options.PgVersion, account);
            new ScratchSettings(parameters, options.Extensions, ScratchRelations)
                .Write(files, options.PgVersion, isNew: false, origins: 0);
            var server = new ScratchServer(scratch, Superuser) { IsUpgraded = false };
            await server.RunAsync(() => work(server.ConnectionString("template1")), cancellation);
        }
        catch (UpgradeFailedException e)
        {
            throw new CliException(e.Message, advice: null, inner: e);
        }
        finally
        {
            scratch.Delete();
        }
    }

    public void WritePrivateFile(string path, string text)
    {
        try
        {
            directory.WriteFile(path, Encoding.UTF8.GetBytes(text));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Stalled(logger, e.Message); // the subscription cannot log in, and the report says so
        }
    }

    public void Report(ImportReport? report)
    {
        publish(report);
        if (report is not null && (report.Id, report.Phase) != (_logged?.Id, _logged?.Phase))
        {
            Entered(logger, report.Server, report.Phase);
        }

        if ((report?.Refusal ?? report?.Problem) is { } problem && problem != (_logged?.Refusal ?? _logged?.Problem))
        {
            Stalled(logger, problem);
        }

        _logged = report;
    }

    [LoggerMessage(LogLevel.Information, "Migration with {Server}: {Phase}")]
    private static partial void Entered(ILogger logger, string? server, string phase);

    [LoggerMessage(LogLevel.Warning, "Migration: {Problem}")]
    private static partial void Stalled(ILogger logger, string problem);
}
