namespace Redoubt.Operator.Tests.Runtime;

/// <summary>Pod Security admission in the namespace <c>default</c>.</summary>
internal static class PodSecurity
{
    private const string Probe = "{apiVersion: v1, kind: Pod, metadata: {name: probe}, spec: {containers: [{name: a, image: a}]}}";

    /// <summary>Returns when the server enforces a level, <c>restricted</c> or <c>privileged</c>.</summary>
    public static Task EnforceAsync(OperatorHarness harness, string level)
    {
        harness.Registry.Change(
            BuiltInTypes.Namespaces, "", "default", ns => ns["metadata"]!["labels"]!["pod-security.kubernetes.io/enforce"] = level);
        return harness.UntilAsync(() => harness.Registry.RefusalOf(Probe) is null == (level == "privileged"), () => $"{level} is enforced");
    }
}
