namespace Redoubt.Streaming.Events.Values;

/// <summary>How a value that was written departs from its column's schema. The default: not at all.</summary>
/// <param name="IsText">The type's representation cannot hold it, so it is <c>{"text": PostgreSQL's text}</c>.</param>
/// <param name="IsMissing">It is null in a key column.</param>
/// <param name="ExtraDimensions">The dimensions of an array beyond the first.</param>
internal readonly record struct ValueForm(bool IsText, bool IsMissing, byte ExtraDimensions);
