namespace Redoubt.History.Schemas;

/// <summary>One change of a schema.</summary>
/// <param name="Ways">Alternative scripts that make the change. The first that succeeds is used.</param>
internal sealed record Step(string Subject, params string[] Ways)
{
    /// <summary>A condition in SQL, which is false once another step has made the change too.</summary>
    public string? Needed { get; init; }
}
