using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;
using k8s.Models;

namespace Redoubt.EndToEnd.Network;

/// <summary>
/// Enforces the NetworkPolicies of a test cluster as kind does (decision 0237). It writes each node's rules to a file that
/// tests/kubernetes/policies.sh loads, and reads from another what the node has dropped.
/// </summary>
internal sealed partial class PolicyEnforcer : IDisposable
{
    /// <summary>The label of a pod whose connections a test expects to be dropped.</summary>
    public const string StrangerLabel = "e2e.redoubt.dev/stranger";

    private readonly AutoResetEvent _changed = new(false);
    private readonly DropJournal _journal = new();
    private readonly ConcurrentDictionary<string, bool> _reported = new();
    private readonly string _folder;
    private readonly Watched<V1Pod> _pods;
    private readonly Watched<V1Namespace> _namespaces;
    private readonly Watched<V1NetworkPolicy> _policies;
    private readonly Thread _thread;
    private volatile bool _isDisposed;
    private volatile IOException? _failure;

    /// <param name="state">The cluster's KUBE_DIR.</param>
    public PolicyEnforcer(string state)
    {
        _folder = Path.Combine(state, "policies");
        _pods = new(state, "/api/v1/pods", () => _changed.Set());
        _namespaces = new(state, "/api/v1/namespaces", () => _changed.Set());
        _policies = new(state, "/apis/networking.k8s.io/v1/networkpolicies", () => _changed.Set());
        _thread = new Thread(Run) { IsBackground = true, Name = "policy enforcer" };
        _thread.UnsafeStart();
    }

    /// <summary>The connections that no policy admits, of strangers or of all other pods, as <c>NS/POD -> NS/POD:PORT</c>.</summary>
    public IEnumerable<string> Refused(bool strangers) => _journal.Refused()
        .Where(flow => (flow.Source.Pod.GetLabel(StrangerLabel) is not null) == strangers)
        .Select(flow => $"{flow.Source} -> {flow.Destination}:{flow.Port}");

    /// <summary>Fails if the rules are not in force, and once for each connection between pods that the policies lack.</summary>
    public async Task NoFlowIsMissingAsync()
    {
        Assert.Null(_failure);
        string errors = string.Concat(Directory.GetFiles(_folder, "*.errors").Select(File.ReadAllText));
        Assert.True(errors.Length == 0, $"A node could not load its NetworkPolicies: {errors}");
        var suspects = Refused(strangers: false).ToList();
        try
        {
            await Wait.UntilAsync("a policy that admits what was dropped", () => !Left().Any(), patience: TimeSpan.FromMinutes(1));
        }
        catch (TimeoutException)
        {
            string missing = string.Join('\n', Left().Where(flow => _reported.TryAdd(flow, true)));
            Assert.True(missing.Length == 0, $"No NetworkPolicy admits these connections, of this test or one beside it:\n{missing}");
        }

        IEnumerable<string> Left() => Refused(strangers: false).Intersect(suspects).Except(_reported.Keys);
    }

    public void Dispose()
    {
        _isDisposed = true;
        _changed.Set();
        _thread.Join();
        _pods.Dispose();
        _namespaces.Dispose();
        _policies.Dispose();
        _changed.Dispose();
    }

    [GeneratedRegex(@"(?<source>[\d.]{7,}) \. (?<destination>[\d.]{7,}) \. (?<port>\d+)")]
    private static partial Regex Drop();

    private void Run()
    {
        try
        {
            while (!_isDisposed)
            {
                Synchronize();
                _changed.WaitOne(TimeSpan.FromSeconds(1));
            }
        }
        catch (IOException e)
        {
            _failure = e;
        }
    }

    private void Synchronize()
    {
        var namespaces = _namespaces.Objects.ToLookup(n => n.Name(), n => n.Labels());
        var policies = _policies.Objects.ToList();
        var pods = _pods.Objects.Where(p => p is { Spec.HostNetwork: not true, Status.PodIP.Length: > 0 })
            .Select(p => new Endpoint(p, namespaces[p.Namespace()].FirstOrDefault())).ToList();
        _journal.Observe(pods, policies, DateTime.UtcNow);

        // A pod that has ended keeps its address only in its status.
        List<Endpoint> running = [Endpoint.Suite, .. pods.Where(p => p.Pod.Status.Phase is not ("Succeeded" or "Failed"))];
        foreach (string node in LocalCluster.Nodes)
        {
            string rules = Path.Combine(_folder, $"{node}.nft"), script = NodeRules.Script(node, running, policies);
            if (File.ReadAllText(rules) != script)
            {
                File.WriteAllText($"{rules}.new", script);
                File.Move($"{rules}.new", rules, overwrite: true);
            }

            foreach (var drop in Drop().Matches(File.ReadAllText(Path.Combine(_folder, $"{node}.dropped"))).Select(m => m.Groups))
            {
                int port = int.Parse(drop["port"].Value, CultureInfo.InvariantCulture);
                _journal.Dropped(drop["source"].Value, drop["destination"].Value, port, DateTime.UtcNow);
            }
        }
    }
}
