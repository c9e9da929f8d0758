using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Kube;

/// <summary>Kubernetes' own kinds, as far as tests name them.</summary>
internal static class BuiltInTypes
{
    private const string Rbac = "rbac.authorization.k8s.io";
    private const string Admission = "admissionregistration.k8s.io";

    public static readonly ResourceType Pods = ResourceType.Pods;
    public static readonly ResourceType Claims = ResourceType.Claims;
    public static readonly ResourceType Services = ResourceType.Services;
    public static readonly ResourceType Secrets = ResourceType.Secrets;
    public static readonly ResourceType ConfigMaps = ResourceType.ConfigMaps;
    public static readonly ResourceType ServiceAccounts = ResourceType.ServiceAccounts;
    public static readonly ResourceType Events = ResourceType.Events;
    public static readonly ResourceType Nodes = ResourceType.Nodes;
    public static readonly ResourceType StorageClasses = ResourceType.StorageClasses;
    public static readonly ResourceType DisruptionBudgets = ResourceType.DisruptionBudgets;
    public static readonly ResourceType NetworkPolicies = ResourceType.NetworkPolicies;
    public static readonly ResourceType CustomResourceDefinitions = ResourceType.Definitions;
    public static readonly ResourceType Namespaces = new("", "v1", "Namespace", "namespaces", Namespaced: false);
    public static readonly ResourceType ResourceQuotas = new("", "v1", "ResourceQuota", "resourcequotas");
    public static readonly ResourceType LimitRanges = new("", "v1", "LimitRange", "limitranges");
    public static readonly ResourceType Deployments = new("apps", "v1", "Deployment", "deployments");
    public static readonly ResourceType Jobs = new("batch", "v1", "Job", "jobs");
    public static readonly ResourceType Leases = new("coordination.k8s.io", "v1", "Lease", "leases");
    public static readonly ResourceType Roles = new(Rbac, "v1", "Role", "roles");
    public static readonly ResourceType RoleBindings = new(Rbac, "v1", "RoleBinding", "rolebindings");
    public static readonly ResourceType ClusterRoles = new(Rbac, "v1", "ClusterRole", "clusterroles", Namespaced: false);
    public static readonly ResourceType ClusterRoleBindings =
        new(Rbac, "v1", "ClusterRoleBinding", "clusterrolebindings", Namespaced: false);
    public static readonly ResourceType Webhooks =
        new(Admission, "v1", "ValidatingWebhookConfiguration", "validatingwebhookconfigurations", Namespaced: false);
}
