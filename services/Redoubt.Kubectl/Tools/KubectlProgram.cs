using System.Diagnostics;

namespace Redoubt.Kubectl.Tools;

/// <summary>kubectl, or the program that <c>KUBECTL</c> names, with the options that select the cluster and the namespace.</summary>
internal sealed record KubectlProgram(string? Namespace, string? Context, string? Kubeconfig, string? CacheDir)
{
    public ProcessStartInfo Command(IEnumerable<string> arguments)
    {
        string program = Environment.GetEnvironmentVariable("KUBECTL") is { Length: > 0 } named ? named : "kubectl";
        (string Name, string? Value)[] options =
            [("--namespace", Namespace), ("--context", Context), ("--kubeconfig", Kubeconfig), ("--cache-dir", CacheDir)];
        return new ProcessStartInfo(
            ChildProcess.Locate(program, "put kubectl on the PATH, or set KUBECTL to its path."),
            [.. options.Where(o => o.Value is not null).SelectMany(o => new[] { o.Name, o.Value! }), .. arguments]);
    }

    public Task<ProcessOutput> CaptureAsync(string[] arguments, Deadline deadline) =>
        ChildProcess.CaptureAsync(Command(arguments), $"kubectl {string.Join(' ', arguments.Take(2))}", deadline);
}
