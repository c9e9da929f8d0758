using System.Text.Json;
using k8s.Models;
using Redoubt.Control.Status;
using Redoubt.Processes;

namespace Redoubt.Operator.Planning;

/// <summary>How a pod ended, in words: the kubelet's reason, the exit status, and what the process said last.</summary>
internal static class Endings
{
    private const int LongestWord = 300;

    /// <summary>Whether its kubelet has ended it.</summary>
    public static bool IsByNode(V1Pod pod) => pod.Status?.Reason is "Evicted" or "Preempting" or "NodeShutdown" or "NodeLost" or "Terminated" or "OutOfcpu" or "OutOfmemory";

    public static string Of(V1Pod pod, ComputeReport? report)
    {
        var state = pod.Ended();
        var how = (pod.Status?.Reason, state) switch
        {
            (var reason, _) when IsByNode(pod) =>
                $"the compute pod was terminated by its node ({reason}{(string.IsNullOrEmpty(pod.Status!.Message) ? "" : $": {pod.Status.Message.TrimEnd('.', ' ')}")})",
            (_, { Reason: "OOMKilled" }) => "the compute pod ran out of memory (OOMKilled): raise spec.compute.resources.limits.memory, or lower shared_buffers, work_mem or max_connections",

            // A kubelet may report a pod that it has evicted, and that stopped cleanly, as Succeeded without a reason.
            (_, { ExitCode: 0 or ProcessTree.Terminate }) => $"the compute pod was stopped, possibly evicted by its node (see kubectl events --for pod/{pod.Metadata.Name})",
            (_, { ExitCode: 3 }) => "the compute pod was fenced by a newer writer",
            (_, { ExitCode: 2 }) => "the compute pod has an invalid configuration",
            (_, { ExitCode: > 128 and < 160 } s) => $"the compute pod was killed by signal {s.ExitCode - 128} (exit status {s.ExitCode})",
            (_, { } s) => $"the compute pod exited with status {s.ExitCode}",
            _ => $"the compute pod terminated ({pod.Status?.Reason ?? pod.Status?.Phase})",
        };
        var said = !string.IsNullOrEmpty(report?.LastWords) ? report.LastWords : LastSentence(state?.Message);
        return string.IsNullOrEmpty(said) ? how : $"{how}; termination message: {Short(said)}";
    }

    /// <summary>Why the upgrade in a pod that has ended has failed. images/agent.sh says what an image lacks.</summary>
    public static string OfUpgrade(V1Pod pod, ComputeReport? report) =>
        pod.Ended() is { ExitCode: ImageFallback.Unusable } state && LastSentence(state.Message) is { } lack ? Short(lack) : Of(pod, report);

    /// <summary>The last sentence of a termination message, which is the end of the container's log: JSON lines, or plain ones of what came before the program.</summary>
    public static string? LastSentence(string? message)
    {
        foreach (var line in (message ?? "").Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Reverse())
        {
            // The kubelet cuts the beginning of a long log off: what only ends like JSON is the rest of a line.
            if (!line.StartsWith('{') && !line.EndsWith('}'))
            {
                return line;
            }

            try
            {
                using var json = JsonDocument.Parse(line);
                var level = Text(json, "LogLevel");

                // What PostgreSQL says of one session is no reason for the end of the pod.
                if (Text(json, "Category") == "PostgreSQL" ? level is "Critical" : level is null or "Error" or "Critical" or "Warning")
                {
                    return Text(json, "Message");
                }
            }
            catch (JsonException)
            {
                // Not a whole line.
            }
        }

        return null;
    }

    private static string? Text(JsonDocument json, string name) =>
        json.RootElement.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    private static string Short(string text) => text.Length <= LongestWord ? text : text[..LongestWord] + "…";
}
