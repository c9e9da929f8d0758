namespace Redoubt.Compute.CustomMetrics;

/// <summary>One line of the exported metrics.</summary>
internal sealed record Series(string Name, string Help, bool IsCounter, string[] LabelNames, string[] Labels, double Value)
{
    /// <summary>Equal for two series that Prometheus cannot tell apart.</summary>
    public string Identity => $"{Name}\0{string.Join('\0', Labels)}";

    /// <summary>The characters of its label values.</summary>
    public int Size => Labels.Sum(label => label.Length);
}
