namespace Redoubt.Operator.Tests.Kube;

/// <summary>Query parameters of a write. Unknown fields are always refused.</summary>
/// <param name="Manager">The field manager.</param>
internal sealed record WriteOptions(string Manager)
{
    /// <summary>Check and answer, but store nothing.</summary>
    public bool DryRun { get; init; }

    /// <summary>Server-side apply takes fields from other managers.</summary>
    public bool Force { get; init; }

    public string Query => $"?fieldValidation=Strict&fieldManager={Uri.EscapeDataString(Manager)}"
        + $"{(DryRun ? "&dryRun=All" : "")}{(Force ? "&force=true" : "")}";
}
