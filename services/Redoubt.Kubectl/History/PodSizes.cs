using System.CommandLine;
using System.Text.RegularExpressions;
using k8s.Models;
using Redoubt.CommandLine;
using Redoubt.Control.Values;

namespace Redoubt.Kubectl.History;

/// <summary>The options that size a <see cref="CommandPod"/>.</summary>
internal sealed partial class PodSizes
{
    private readonly Dictionary<string, Option<string?>> _sizes = new()
    {
        ["cpu"] = SharedOptions.Text("--cpu", "CPU", "CPU request and limit of the pod, such as 500m."),
        ["memory"] = SharedOptions.Text("--memory", "SIZE", "Memory request and limit of the pod. Default limit: 1Gi."),
        ["ephemeral-storage"] =
        SharedOptions.Text("--disk", "SIZE", "Ephemeral storage request and limit of the pod. Default limit: 10Gi."),
    };

    public Option[] All => [.. _sizes.Values];

    /// <summary>The sizes that the command line gives, by resource.</summary>
    public Dictionary<string, ResourceQuantity> Read(Call call) =>
        _sizes.Where(s => call.Has(s.Value)).ToDictionary(s => s.Key, s => Quantity(s.Value, call.Value(s.Value)!));

    private static ResourceQuantity Quantity(Option option, string text) =>
        (option.HelpName == "CPU" ? Cpu() : Size()).Match(text) is { Success: true } match && text.Any(c => c is >= '1' and <= '9')
            ? new ResourceQuantity(match.Value.TrimEnd('B'))
            : throw CliException.Usage(
                $"{option.Name}: {UserText.Quote(text)} is not a quantity",
                $"write for example {(option.HelpName == "CPU" ? "500m" : "2Gi")}.");

    [GeneratedRegex(@"^([0-9]{1,6}m|[0-9]{1,3}(\.[0-9]{1,3})?)\z")]
    private static partial Regex Cpu();

    [GeneratedRegex(@"^[0-9]{1,6}(\.[0-9]{1,3})?[MGT]i?B?\z")]
    private static partial Regex Size();
}
