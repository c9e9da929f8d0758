namespace Redoubt.Kubectl.Conversion.Fields;

/// <summary>A field of the input that is not carried, with all that is below it. It never holds a value, which may be secret.</summary>
/// <param name="Parent">The path of the mapping that has the field, with a dot at its end. Empty at the top.</param>
/// <param name="Name">Empty if it is the whole object.</param>
internal sealed record Omission(string Parent, string Name, Reason Reason);
