using Redoubt.Control.Values;

namespace Redoubt.Kubectl.Tools;

/// <summary>Formats the commands that the plugin suggests, with the context and namespace of this run.</summary>
internal static class Advice
{
    /// <summary>The context and namespace that the user has selected.</summary>
    public static KubectlProgram Selected { get; set; } = new(null, null, null, null);

    public static string Of(string words) => $"kubectl redoubt {words} {Place(Selected.Namespace)}".TrimEnd();

    /// <summary>With the namespace also where the kubeconfig has chosen it.</summary>
    public static string Of(string words, string ns) => $"kubectl redoubt {words} {Place(ns)}";

    public static string Place(string? ns)
    {
        (string Name, string? Value)[] options = [("-n", ns), ("--context", Selected.Context), ("--kubeconfig", Selected.Kubeconfig)];
        return string.Join(' ', options.Where(o => o.Value is not null).Select(o => $"{o.Name} {UserText.ShellWord(o.Value!)}"));
    }
}
