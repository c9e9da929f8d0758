using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.Operations;

/// <summary>A port-forward to one of a cluster's Services, and the libpq environment that connects through it with TLS.</summary>
internal sealed partial class DatabaseTunnel(KubectlProgram kubectl, string service) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kubectl-redoubt");
    private readonly Dictionary<string, string> _environment = new() { ["PGHOSTADDR"] = "127.0.0.1" };
    private Process? _forward;

    /// <summary>Reads the credentials from a Secret, and returns once the port is forwarded.</summary>
    public static async Task<DatabaseTunnel> OpenAsync(
        ClusterApi api, KubectlProgram kubectl, DatabaseCluster cluster, string secret, string service, Deadline deadline)
    {
        // kubectl cannot forward to a Service that is another name of the pool's.
        bool isOfBranches = service == $"{cluster.Name()}-branches";
        var pool = isOfBranches || service == $"{cluster.Name()}-gateway" ? cluster.GatewayPool() : null;
        var tunnel = pool is var (ns, name)
            ? new DatabaseTunnel(kubectl with { Namespace = ns }, $"service/{name}-gateways{(isOfBranches ? "-branch" : "")}")
            : new DatabaseTunnel(kubectl, $"service/{service}");
        tunnel._environment["PGHOST"] = pool is null ? "localhost" : $"{service}.{cluster.Namespace()}.svc";
        try
        {
            tunnel.UseCredentials(secret, (await api.SecretAsync(secret)).Data ?? new Dictionary<string, byte[]>());
            await tunnel.ForwardAsync(deadline);
            return tunnel;
        }
        catch
        {
            tunnel.Dispose();
            throw;
        }
    }

    /// <summary>Forwards to a branch's own pod, past the gateways.</summary>
    public static async Task<DatabaseTunnel> OpenToPodAsync(
        ClusterApi api, KubectlProgram kubectl, DatabaseBranch branch, string secret, string pod, Deadline deadline)
    {
        var tunnel = new DatabaseTunnel(kubectl, $"pod/{pod}");
        tunnel._environment["PGHOST"] = "localhost";
        try
        {
            // These entries are for the gateways: the pod has a certificate of its own, and takes the role's plain name.
            var data = (await api.SecretAsync(secret)).Data?.Where(entry => entry.Key is not ("ca.crt" or "options"));
            tunnel.UseCredentials(secret, data?.ToDictionary() ?? []);
            tunnel._environment["PGUSER"] = tunnel._environment["PGUSER"].Split($".{branch.StoredName()}")[0];
            await tunnel.ForwardAsync(deadline);
            return tunnel;
        }
        catch
        {
            tunnel.Dispose();
            throw;
        }
    }

    /// <summary>A client program of PostgreSQL that connects through the tunnel, by default to the Secret's database.</summary>
    public ProcessStartInfo Client(string program, IEnumerable<string> arguments, string? database = null)
    {
        var start = new ProcessStartInfo(program, arguments);

        // A service file's settings would take precedence, and lead to another server.
        start.Environment.Remove("PGSERVICE");
        start.Environment.Remove("PGSSLROOTCERT");
        foreach (var (key, value) in _environment)
        {
            start.Environment[key] = value;
        }

        start.Environment["PGDATABASE"] = database ?? _environment["PGDATABASE"];
        return start;
    }

    public void Dispose()
    {
        StopForwarding();
        _folder.Delete(recursive: true);
    }

    [GeneratedRegex(@"^Forwarding from 127\.0\.0\.1:([0-9]+) ")]
    private static partial Regex Forwarding();

    private void UseCredentials(string secret, IDictionary<string, byte[]> data)
    {
        foreach (var (variable, key) in ((string, string)[])[("PGUSER", "username"), ("PGPASSWORD", "password"), ("PGDATABASE", "dbname")])
        {
            _environment[variable] = data.TryGetValue(key, out byte[]? value)
                ? Encoding.UTF8.GetString(value).TrimEnd('\r', '\n')
                : throw new CliException($"Secret {secret} has no {key} yet", "wait until the cluster is ready.");
        }

        // A branch's Secret has options that select the branch, which is needed when -U names another role.
        if (data.TryGetValue("options", out byte[]? options))
        {
            _environment["PGOPTIONS"] = $"{Encoding.UTF8.GetString(options)} {Environment.GetEnvironmentVariable("PGOPTIONS")}".TrimEnd();
        }

        // Without a CA, as with a user's own certificate, the server is not verified. The API server still leads to the right pod.
        _environment["PGSSLMODE"] = "require";
        if (data.TryGetValue("ca.crt", out byte[]? authorities) && authorities.Length > 0)
        {
            _environment["PGSSLMODE"] = "verify-full";
            _environment["PGSSLROOTCERT"] = Path.Combine(_folder.FullName, "ca.crt");
            File.WriteAllBytes(_environment["PGSSLROOTCERT"], authorities);
        }
    }

    private void StopForwarding()
    {
        _forward?.StandardInput.Close();
        _forward?.WaitForExit(TimeSpan.FromSeconds(5));
        _forward?.Dispose();
        _forward = null;
    }

    /// <summary>Starts a port-forward to the pod that the Service selects now, in place of an earlier one.</summary>
    public async Task ForwardAsync(Deadline deadline)
    {
        StopForwarding();
        _forward = DetachedProcess.Start(kubectl.Command(["port-forward", "--address", "127.0.0.1", service, ":5432"]));
        var errors = _forward.StandardError.ReadToEndAsync(CancellationToken.None);
        try
        {
            while (await _forward.StandardOutput.ReadLineAsync(deadline.Token) is { } line)
            {
                if (Forwarding().Match(line) is { Success: true } match)
                {
                    _environment["PGPORT"] = match.Groups[1].Value;

                    // kubectl prints a line for each connection, and would block on a full pipe.
                    _ = _forward.StandardOutput.BaseStream.CopyToAsync(Stream.Null, CancellationToken.None);
                    return;
                }
            }

            await _forward.WaitForExitAsync(deadline.Token);
            var output = new ProcessOutput(_forward.ExitCode, "", await errors.WaitAsync(deadline.Token));
            throw new CliException($"The port-forward to {service} failed ({output.LastError})", $"see {Advice.Of("status")}.");
        }
        catch (OperationCanceledException) when (deadline.HasPassed)
        {
            throw deadline.Missed($"the port-forward to {service}", $"see {Advice.Of("status")}.");
        }
    }
}
