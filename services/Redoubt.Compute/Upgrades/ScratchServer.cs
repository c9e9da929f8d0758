using System.Globalization;
using Npgsql;
using Redoubt.Compute.Postgres;
using Redoubt.Processes;

namespace Redoubt.Compute.Upgrades;

/// <summary>Runs a stock PostgreSQL server on <see cref="ScratchFolder.New"/>.</summary>
internal sealed class ScratchServer(ScratchFolder scratch, string superuser)
{
    /// <summary>pg_upgrade's default. It only appears in the socket's name.</summary>
    private const int Port = 50432;

    private static readonly TimeSpan ReadyPause = TimeSpan.FromMilliseconds(2);

    /// <summary>Whether pg_upgrade has left the directory, so that only its catalogs can be read.</summary>
    public bool IsUpgraded { get; init; } = true;

    /// <summary>Starts it, does some work, and stops it cleanly. After a failure it is left to the <see cref="OrphanGuard"/>.</summary>
    /// <exception cref="UpgradeFailedException">It does not start or stop.</exception>
    public async Task RunAsync(Func<Task> work, CancellationToken cancellation)
    {
        string[] arguments =
        [
            IsUpgraded ? "-b" : "--shared_buffers=16MB", "-D", scratch.New, "-p", Port.ToString(CultureInfo.InvariantCulture),
            "-k", scratch.Root, "-c", "log_line_prefix=",
        ];
        var running = scratch.NewProgram.RunAsync("postgres", arguments, "", new Dictionary<string, string>(), cancellation);
        int pid;
        while ((pid = ReadyPid()) == 0 && !running.IsCompleted)
        {
            await Task.Delay(ReadyPause, cancellation);
        }

        if (pid != 0)
        {
            await work();
            ProcessTree.Signal(pid, ProcessTree.Interrupt);
        }

        var (status, error, _) = await running;
        if (status != 0 || pid == 0)
        {
            string what = IsUpgraded ? "The new version has failed after pg_upgrade" : "The scratch server has failed";
            throw new UpgradeFailedException($"{what}: {ServerWords.LastError(error) ?? $"status {status}"}.");
        }
    }

    public string ConnectionString(string database) => new NpgsqlConnectionStringBuilder
    {
        Host = scratch.Root,
        Port = Port,
        Username = superuser,
        Database = database,
        Pooling = false,
        Timeout = 300,
        CommandTimeout = 0,
        Options = SessionSettings.ForConnection(superuser) + " -c jit=off -c standard_conforming_strings=on -c quote_all_identifiers=off",
        ["Server Compatibility Mode"] = "NoTypeLoading",
    }.ConnectionString;

    public async Task<NpgsqlConnection> OpenAsync(string database, CancellationToken cancellation)
    {
        var connection = new NpgsqlConnection(ConnectionString(database));
        await connection.OpenAsync(cancellation);
        return connection;
    }

    /// <returns>The postmaster's process ID once it accepts connections, and 0 before.</returns>
    private int ReadyPid()
    {
        string file = Path.Combine(scratch.New, "postmaster.pid");
        string text = File.Exists(file) ? File.ReadAllText(file) : "";
        return text.Contains("\nready", StringComparison.Ordinal) ? int.Parse(text.Split('\n')[0], CultureInfo.InvariantCulture) : 0;
    }
}
