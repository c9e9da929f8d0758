using Redoubt.Control.Environments;
using Redoubt.Control.Status;
using Redoubt.Control.Values;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Zones;

/// <summary>Three zones on one machine: a link between two goes through a <see cref="DelayLine"/>, one within a zone is direct.</summary>
internal sealed class ZoneLinks(TimeSpan roundTrip) : IDisposable
{
    /// <summary>Names a round-trip time for all clusters of this process, so that any test can run with distant zones.</summary>
    public const string Variable = "REDOUBT_TEST_ZONE_DELAY";

    private readonly DelayLine _line = new(roundTrip);
    private readonly Dictionary<int, int> _entrances = [];

    /// <summary>The zone of a primary and its clients, and of the first copy.</summary>
    public static string PrimaryZone => ClusterDefinition.ZoneOf(0);

    /// <summary>The zone of replicas, and of standbys that no commit waits for.</summary>
    public static string ReplicaZone => ClusterDefinition.ZoneOf(1);

    /// <summary>Null unless <see cref="Variable"/> is set.</summary>
    /// <exception cref="CliException">It is no duration.</exception>
    public static ZoneLinks? FromEnvironment()
    {
        try
        {
            return Environment.GetEnvironmentVariable(Variable) is [_, ..] text ? new ZoneLinks(Duration.Parse(text).Length) : null;
        }
        catch (FormatException)
        {
            throw new CliException($"{Variable} takes a round trip with its unit, such as 2ms.");
        }
    }

    /// <summary>The port at which a process in one zone reaches a port in another, or in the same.</summary>
    public int Route(string from, string to, int port)
    {
        lock (_entrances)
        {
            return from == to ? port : _entrances.TryGetValue(port, out int entrance) ? entrance : _entrances[port] = _line.Open(port);
        }
    }

    /// <summary>Returns a function that rewrites a process's storage addresses, so that other zones are reached with the delay.</summary>
    public Func<ManagedProcess.Definition, ManagedProcess.Definition> NewRouter()
    {
        // The direct addresses come from the first process, because a replica inherits the primary's rewritten ones.
        string[]? direct = null;
        return process =>
        {
            direct ??= process.Environment[Variables.Segments].Split(',');
            string from = process.Zone ?? (process.Role == ProcessRoles.Primary ? PrimaryZone : ReplicaZone);
            string segments = string.Join(',', direct.Select((segment, copy) =>
            {
                int port = new Uri(segment.Split('=')[1]).Port;
                return $"{segment[..segment.LastIndexOf(':')]}:{Route(from, ClusterDefinition.ZoneOf(copy), port)}";
            }));
            var routed = new Dictionary<string, string>(process.Environment) { [Variables.Segments] = segments, [Variables.Zone] = from };
            return process with { Environment = routed };
        };
    }

    public void Dispose() => _line.Dispose();
}
