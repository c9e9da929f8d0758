namespace Redoubt.Shared;

/// <summary>Kubernetes' programs, etcd and Helm, from conda-forge.</summary>
internal static class KubernetesPrograms
{
    /// <summary>The path of a program; skips the test, with the reason, where it cannot be had.</summary>
    public static Task<string> RequireAsync(string program) => program == "helm"
        ? HelmAsync(3)
        : CondaForge.RequireAsync(program, "kubernetes", "kubernetes-server=1.34", "kubernetes-client=1.34", "etcd");

    /// <summary>The same for Helm of a major version.</summary>
    public static Task<string> HelmAsync(int major) =>
        CondaForge.RequireAsync("helm", major == 3 ? "helm" : $"helm{major}", $"kubernetes-helm={major}");
}
