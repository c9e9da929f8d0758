using System.Globalization;
using System.Text;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Moves;
using Redoubt.Operator.Planning.Pools;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Tests.Pools;

/// <summary>A pool whose nodes have run for an hour in zones a, b and c, for a test to change and plan.</summary>
internal sealed class PoolWorld
{
    public const long Gibibyte = 1L << 30;

    private const string Id = "11111111-1111-1111-1111-111111111111";
    private static readonly DateTime Now = new(2026, 1, 1, 12, 0, 0, DateTimeKind.Utc);
    private static readonly OperatorOptions Options = new() { StorageImage = "redoubt:1", ComputeImages = new Dictionary<int, string>() };

    public PoolWorld(int nodes)
    {
        Pool.Spec = new() { Nodes = nodes, Size = "10Gi", Namespaces = ["team"] };
        var builder = new NodeBuilder(Pool, Options);
        Secrets = [new() { Metadata = builder.Metadata("p-pool"), Data = new Dictionary<string, byte[]>() }];
        Secrets[0].Data[PoolSecrets.Id] = Encoding.UTF8.GetBytes(Id);
        Secrets[0].Metadata.Finalizers = [PoolNames.Finalizer];
        foreach (var node in Enumerable.Range(0, nodes).Select(number => new PoolNode(Node(number), Zone(number))))
        {
            Disks.Add(builder.Disk(node) with { Status = new() { Phase = "Bound" } });
            Disks[^1].Spec.VolumeName = node.Name;
            Pods.Add(builder.Pod(node with { Disk = Disks[^1] }, Id) with { Status = new() { Phase = "Running", PodIP = node.Name } });
            Pods[^1].Status.Conditions = [new() { Type = "Ready", Status = "True", LastTransitionTime = Now.AddHours(-1) }];
            Answers[node.Name] = new NodeStatus { Name = node.Name, TotalBytes = 10 * Gibibyte };
        }
    }

    public StoragePool Pool { get; } = new() { Metadata = Held("storage", "p") };
    public List<V1Secret> Secrets { get; }
    public List<V1PersistentVolumeClaim> Disks { get; } = [];
    public List<V1Pod> Pods { get; } = [];
    public List<PoolClaim> Claims { get; } = [];
    public List<PoolVolume> Volumes { get; } = [];
    public Dictionary<string, NodeStatus> Answers { get; } = [];
    public NamespaceFacts Facts { get; set; } = new();

    public static string Node(int number) => PoolNames.Node("p", number);

    public static void Delete(IMetadata<V1ObjectMeta> value) => value.Metadata.DeletionTimestamp = Now;

    public PoolDraft Plan() => PoolPlanner.Plan(View());

    public PoolView View() => new(Pool, Options, Now)
    {
        Secrets = Secrets,
        Disks = Disks,
        Pods = Pods,
        Claims = Claims,
        Volumes = Volumes,
        Answers = Answers,
        NamespaceFacts = Facts,
        Released = Claims.Where(claim => claim.DeletionTimestamp() is not null).Select(ObjectKey.Of).ToHashSet(),
    };

    /// <summary>Plans three times, and carries the bindings, the orders and the statuses out.</summary>
    public void Settle()
    {
        for (int round = 0; round < 3; round++)
        {
            var plan = Plan();
            foreach (var binding in plan.Steps.OfType<PlanStep.Patch>().Where(step => step.Fields["spec"] is not null))
            {
                var claim = Claims.Single(claim => ObjectKey.Of(claim) == binding.Key);
                var spec = binding.Fields["spec"]!;
                claim.Spec = claim.Spec with { Node = (string?)spec["node"], Placement = (string?)spec["placement"] };
            }

            foreach (var order in plan.Orders.Where(order => order.Claim is not null))
            {
                var tenants = Answers[order.Node.Name].Tenants;
                tenants.Remove(order.Node.Find(order.Id) ?? new());
                tenants.Add(new TenantStatus
                {
                    Id = order.Id,
                    Owner = ObjectKey.Of(order.Claim!).ToString(),
                    Phase = TenantPhase.Open,
                    QuotaBytes = (ulong)order.QuotaBytes,
                });
            }

            plan.ClaimStatuses.ToList().ForEach(each => each.Key.Status = each.Value);
            Pool.Status = plan.Status;
        }
    }

    /// <summary>An unbound claim.</summary>
    public PoolClaim Ask(string ns, string cluster, string volume, int copy, string size = "1Gi")
    {
        var claim = new PoolClaim { Metadata = Held(ns, Names.StoragePod(cluster, copy)) };
        claim.Spec = new() { Pool = "storage/p", Size = size };
        claim.Metadata.Labels = new Dictionary<string, string>(Names.Labels(cluster, Names.Storage))
        {
            [Names.VolumeLabel] = volume,
            [Names.IndexLabel] = copy.ToString(CultureInfo.InvariantCulture),
            [Names.ZoneLabel] = Zone(copy),
        };
        Claims.Add(claim);
        return claim;
    }

    /// <summary>A complete cluster on the first nodes.</summary>
    public List<PoolClaim> Add(string name, int copies = 3)
    {
        string volume = Guid.NewGuid().ToString();
        var claims = Enumerable.Range(0, copies).Select(copy => Ask("team", name, volume, copy)).ToList();
        foreach (var claim in claims)
        {
            claim.Spec = claim.Spec with { Node = Node(claim.Copy()), Placement = Guid.NewGuid().ToString() };
            claim.Status = new() { QuotaBytes = Gibibyte, Phase = ClaimPhases.Open, PodAddress = claim.Spec.Node };
            Answers[claim.Spec.Node].Tenants.Add(new TenantStatus
            {
                Id = ClaimPlan.IdOf(claim),
                Owner = ObjectKey.Of(claim).ToString(),
                Phase = TenantPhase.Open,
                QuotaBytes = Gibibyte,
            });
        }

        var cluster = new DatabaseCluster { Metadata = Held("team", name), Spec = new() { Storage = new() { Pool = "storage/p" } } };
        var names = claims.ConvertAll(claim => claim.Name());
        Volumes.Add(new PoolVolume(cluster, volume, names.ConvertAll(holder => new CopyDisks(holder, null, [])), names.ToHashSet()));
        return claims;
    }

    public void Weaken(PoolClaim claim) => Volumes.ForEach(volume => ((HashSet<string>)volume.Complete).Remove(claim.Name()));

    public void Stop(int node, int minutesAgo)
    {
        Answers.Remove(Node(node));
        Pods[node].Status.Conditions = [new() { Type = "Ready", Status = "False", LastTransitionTime = Now.AddMinutes(-minutesAgo) }];
        Claims.FindAll(claim => claim.Spec.Node == Node(node)).ForEach(Weaken);
    }

    private static string Zone(int number) => "abc"[number % 3].ToString();

    private static V1ObjectMeta Held(string ns, string name) =>
        new() { NamespaceProperty = ns, Name = name, Uid = $"{ns}-{name}", Finalizers = [PoolNames.Finalizer] };
}
