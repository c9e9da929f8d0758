namespace Redoubt.EndToEnd;

/// <summary>A part of the test cluster's control plane.</summary>
public enum Component
{
    /// <summary>kube-apiserver.</summary>
    ApiServer,

    /// <summary>The API server's store.</summary>
    Etcd,

    /// <summary>kube-controller-manager.</summary>
    ControllerManager,

    /// <summary>kube-scheduler.</summary>
    Scheduler,

    /// <summary>CoreDNS.</summary>
    Dns,
}
