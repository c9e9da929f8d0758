using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>
/// Serves the StorageClass <c>local</c> of the test cluster: a folder for each claim, on the node that the scheduler has chosen, as in
/// kind. A volume has no size limit and does not grow, unless it is one of the <see cref="LimitedVolumes"/>.
/// </summary>
internal sealed class VolumeProvisioner : IAsyncDisposable
{
    private const string Provisioner = "redoubt.test/folders";
    private const int RoundsPerSweep = 10;
    private readonly Kubernetes _client;
    private readonly string _state;
    private readonly CancellationTokenSource _stop = new();
    private readonly HashSet<string> _provisioned = [];
    private readonly Task _running;

    /// <param name="client">An administrator's.</param>
    /// <param name="state">The folder that has each node's disk.</param>
    public VolumeProvisioner(Kubernetes client, string state)
    {
        (_client, _state) = (client, state);
        _running = Task.Run(RunAsync);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        for (int round = 0; !_stop.IsCancellationRequested; round++)
        {
            try
            {
                await Task.Delay(TimeSpan.FromMilliseconds(400), _stop.Token);
                await ProvisionAsync();
                if (round % RoundsPerSweep == 0)
                {
                    await DeleteReleasedAsync();
                }
            }
            catch (Exception e) when (e is HttpOperationException or HttpRequestException or IOException or OperationCanceledException
                or InvalidOperationException)
            {
                // The API server is away, a node is powered off, or its disk is being wiped: the next round tries again.
            }
        }
    }

    private async Task ProvisionAsync()
    {
        var claims = await _client.ListPersistentVolumeClaimForAllNamespacesAsync(resourceVersion: "0", cancellationToken: _stop.Token);
        foreach (var claim in claims.Items)
        {
            await LimitedVolumes.ResizeAsync(_client, claim, _stop.Token);
        }

        foreach (var claim in claims.Items.Where(
            c => c.Spec is { StorageClassName: "local" or LimitedVolumes.ClassName, VolumeName: null or "" }))
        {
            if (claim.GetAnnotation("volume.kubernetes.io/selected-node") is not { } node || _provisioned.Contains(claim.Uid()))
            {
                continue;
            }

            try
            {
                var volume = Volume(claim, node);
                await (claim.Spec.StorageClassName == LimitedVolumes.ClassName ? LimitedVolumes.MountAsync(volume) : Task.CompletedTask);
                await _client.CreatePersistentVolumeAsync(volume, cancellationToken: _stop.Token);
            }
            catch (HttpOperationException e) when (e.Response.StatusCode == System.Net.HttpStatusCode.Conflict)
            {
                // The answer to an earlier request was lost.
            }

            _provisioned.Add(claim.Uid());
        }
    }

    private V1PersistentVolume Volume(V1PersistentVolumeClaim claim, string node)
    {
        string name = $"pvc-{claim.Uid()}";
        var annotations = new Dictionary<string, string> { ["pv.kubernetes.io/provisioned-by"] = Provisioner };
        var onNode = new V1NodeSelectorRequirement { Key = "kubernetes.io/hostname", OperatorProperty = "In", Values = [node] };
        return new()
        {
            Metadata = new() { Name = name, Annotations = annotations },
            Spec = new()
            {
                StorageClassName = claim.Spec.StorageClassName,
                Capacity = claim.Spec.Resources.Requests,
                AccessModes = claim.Spec.AccessModes,
                PersistentVolumeReclaimPolicy = "Delete",
                Local = new() { Path = Directory.CreateDirectory(Path.Combine(_state, node, "volumes", name)).FullName },
                ClaimRef = new() { NamespaceProperty = claim.Namespace(), Name = claim.Name(), Uid = claim.Uid() },
                NodeAffinity = new() { Required = new() { NodeSelectorTerms = [new() { MatchExpressions = [onNode] }] } },
            },
        };
    }

    private async Task DeleteReleasedAsync()
    {
        var volumes = await _client.ListPersistentVolumeAsync(resourceVersion: "0", cancellationToken: _stop.Token);
        foreach (var volume in volumes.Items.Where(v => v is { Status.Phase: "Released", Spec.PersistentVolumeReclaimPolicy: "Delete" }))
        {
            if (volume.Spec.Local?.Path is { } folder && folder.StartsWith(_state + "/", StringComparison.Ordinal))
            {
                await (volume.Spec.StorageClassName == LimitedVolumes.ClassName ? LimitedVolumes.UnmountAsync(volume) : Task.CompletedTask);
                if (Directory.Exists(folder))
                {
                    Directory.Delete(folder, recursive: true);
                }

                await _client.DeletePersistentVolumeAsync(volume.Name(), cancellationToken: _stop.Token);
            }
        }
    }
}
