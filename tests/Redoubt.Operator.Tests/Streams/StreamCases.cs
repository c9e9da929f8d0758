using System.Text;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Streams;
using Redoubt.Operator.Tests.Gateways;
using Redoubt.Operator.Tests.Plans;

namespace Redoubt.Operator.Tests.Streams;

/// <summary>The stream <c>orders</c> of the golden cases' cluster, and ways to vary it.</summary>
internal static class StreamCases
{
    public const string Uid = "aaaaaaaa-0000-0000-0000-000000000001";

    public const string ToKafka = """
        kafka: {brokers: ['kafka:9093'], tls: {caSecretName: ca, clientSecretName: client}, sasl: {mechanism: PLAIN, secretName: login}}
        """;

    public const string ToFolder = "folder: {claimName: events}";

    public static ChangeStreamReport Streaming { get; } = new()
    {
        Name = "orders",
        State = StreamStates.Streaming,
        Message = "It publishes changes.",
        Position = "0/2000000",
        LagBytes = 0,
        LagSeconds = 0,
        SlotUsed = 0.1,
        Tables = [new StreamTableReport { Name = "public.orders", Topic = "orders.public.orders", State = StreamStates.Streaming }],
    };

    /// <summary>A stream that has no pod yet, and all that it refers to.</summary>
    public static StreamView New(string spec = ToKafka)
    {
        var seen = Observations.Of("ready");
        seen.Reconcile();
        return new StreamView
        {
            Stream = Stream("orders", spec, seen.Now),
            Cluster = seen.Cluster,
            Options = seen.Options,
            Now = seen.Now,
            Nodes = [Node(isReady: true)],
            KafkaSecrets = [Secret("ca", "ca.crt"), Secret("client", "tls.crt", "tls.key"), Secret("login", "username", "password")],
            Claim = new V1PersistentVolumeClaim { Metadata = new V1ObjectMeta { Name = "events" } },
        };
    }

    /// <summary>A stream whose pod has published for an hour.</summary>
    public static StreamView Running(string spec = ToKafka)
    {
        var view = New(spec).Started() with { Report = Streaming };
        view = view with { Now = view.Now.AddHours(1) };
        Assert.Equal(StreamStates.Streaming, view.Reconcile().Status!.Phase);
        return view;
    }

    public static ChangeStream Stream(string name, string spec, DateTime created) => new()
    {
        Metadata = new V1ObjectMeta
        {
            Name = name,
            NamespaceProperty = "default",
            Uid = Uid,
            Generation = 1,
            CreationTimestamp = created,
            Finalizers = [StreamNames.Finalizer],
        },
        Spec = KubernetesJson.Deserialize<ChangeStreamSpec>(Yaml.Documents($"{{cluster: demo, {spec}}}").Single().ToJsonString()),
    };

    public static V1Secret Secret(string name, params string[] keys) =>
        new() { Metadata = new V1ObjectMeta { Name = name }, Data = keys.ToDictionary(k => k, Encoding.UTF8.GetBytes) };

    public static V1Node Node(bool isReady) => new()
    {
        Metadata = new V1ObjectMeta { Name = "w1" },
        Status = new V1NodeStatus { Conditions = [new V1NodeCondition { Type = "Ready", Status = isReady ? "True" : "Unknown" }] },
    };

    /// <summary>The pod that the plan makes runs, and the others are gone.</summary>
    public static StreamView Started(this StreamView view)
    {
        var pod = view.Reconcile().Pod();
        (pod.Metadata.CreationTimestamp, pod.Spec.NodeName, pod.Status) = (view.Now, "w1", new V1PodStatus { Phase = "Running" });
        return view with { Pods = [pod], Report = null };
    }

    public static StreamView Deleted(this StreamView view)
    {
        view.Stream.Metadata.DeletionTimestamp = view.Now;
        return view;
    }

    /// <summary>Plans, and writes the status into the stream.</summary>
    public static StreamPlan Reconcile(this StreamView view)
    {
        var plan = StreamPlanner.Plan(view);
        view.Stream.Status = plan.Status ?? view.Stream.Status;
        return plan;
    }

    public static V1Pod Pod(this StreamPlan plan) => (V1Pod)plan.Steps.OfType<PlanStep.Create>().Single().Object;

    public static V1Condition Ready(this StreamPlan plan) => StreamStatusPlan.Ready(plan.Status)!;

    /// <summary>A variable of the container that publishes, as its process sees it.</summary>
    public static string? Variable(this V1Pod pod, string name) => pod.Spec.Containers.Single(c => c.Name == Names.Stream).Env
        .SingleOrDefault(e => e.Name == name)?.Value.Replace("$$", "$", StringComparison.Ordinal);

    /// <summary>What the plan does to pods and to the finalizer, such as <c>delete orders-stream-1, release</c>.</summary>
    public static string Acts(this StreamPlan plan) => string.Join(", ", plan.Steps.Select(step => step switch
    {
        PlanStep.Create create => $"create {create.Object.Name()}",
        PlanStep.Delete delete => $"delete {delete.Key.Name}",
        PlanStep.SetFinalizer finalizer => finalizer.Present ? "hold" : "release",
        _ => null,
    }).OfType<string>());
}
