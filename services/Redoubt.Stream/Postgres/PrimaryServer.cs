using System.Net;
using System.Security.Cryptography;
using Npgsql;
using Redoubt.Control.Streams;
using Redoubt.Postgres.Queries;

namespace Redoubt.Streaming.Postgres;

/// <summary>
/// Connects to the primary. Callers keep a connection only while they use it: an idle one would block DROP DATABASE and sleep.
/// </summary>
internal sealed class PrimaryServer(StreamOptions options)
{
    private const int WakeTimeoutSeconds = 150;

    /// <summary>The name of the superuser. If a user has renamed that role, the reader reports the new name.</summary>
    public string User { get; set; } = "postgres";

    /// <summary>Opens a session in the stream's database, or in <paramref name="database"/>. It wakes a sleeping cluster.</summary>
    public async Task<NpgsqlConnection> OpenAsync(CancellationToken cancellation, string? database = null)
    {
        try
        {
            return await OpenIfAwakeAsync(cancellation, database);
        }
        catch (StreamException e) when (e.IsTransient && options.Gateway is { } gateway)
        {
            try
            {
                await using var waking = await ConnectAsync(gateway, database, WakeTimeoutSeconds, cancellation);
            }
            catch (StreamException failure) when (failure.IsTransient)
            {
                // The next attempt reports the primary's own error, which says more than the gateway's.
            }

            return await OpenIfAwakeAsync(cancellation, database);
        }
    }

    /// <exception cref="StreamException">The connection fails, as it does while the cluster sleeps.</exception>
    public Task<NpgsqlConnection> OpenIfAwakeAsync(CancellationToken cancellation, string? database = null) =>
        ConnectAsync(options.Primary, database, 10, cancellation);

    /// <returns>Null when the primary does not answer.</returns>
    public async Task<bool?> IsDatabaseMissingAsync(CancellationToken cancellation)
    {
        try
        {
            await using var connection = await OpenIfAwakeAsync(cancellation);
            return false;
        }
        catch (Exception e) when (e is StreamException or OperationCanceledException)
        {
            return e is StreamException { Reason: StreamReasons.DatabaseMissing } ? true : null;
        }
    }

    private async Task<NpgsqlConnection> ConnectAsync(DnsEndPoint at, string? database, int seconds, CancellationToken cancellation)
    {
        try
        {
            var server = Sessions.For(User, database ?? options.Definition.Database);
            (server.Host, server.Port, server.Timeout) = (at.Host, at.Port, seconds);
            (server.TcpKeepAlive, server.TcpKeepAliveTime, server.TcpKeepAliveInterval) = (true, 5, 2);
            if (options.PasswordFile is { } file)
            {
                server.Password = (await File.ReadAllTextAsync(file, cancellation)).TrimEnd('\r', '\n');
            }

            var connection = await Sessions.OpenAsync(server.RequireProof(options.ServerTlsDir), cancellation);
            if (connection.PostgresParameters.GetValueOrDefault("in_hot_standby") == "on")
            {
                // A standby shows no slots, which must not be mistaken for the loss of the stream's slot.
                await connection.DisposeAsync();
                throw new StreamException(StreamReasons.DatabaseUnavailable, "The stream waits until its cluster is the primary again.");
            }

            return connection;
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.InvalidCatalogName)
        {
            throw Failures.DatabaseMissing(options.Definition);
        }
        catch (Exception e) when (Failures.IsOfConnection(e) || e is UnauthorizedAccessException or CryptographicException)
        {
            throw new StreamException(
                StreamReasons.DatabaseUnavailable, $"Cannot connect to the primary at {at.Host}:{at.Port}: {Failures.TextOf(e)}.", e);
        }
    }
}
