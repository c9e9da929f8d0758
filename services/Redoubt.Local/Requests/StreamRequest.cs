using Redoubt.Control.Streams;

namespace Redoubt.Local.Requests;

/// <summary>What a command asks the supervisor about streams.</summary>
/// <param name="Name">The stream; null for a list.</param>
/// <param name="Definition">The new stream. For a delete: only this one, not another of its name.</param>
/// <param name="Change">What an update changes, or the credentials of a new stream.</param>
internal sealed record StreamRequest(
    StreamVerb Verb, string? Name = null, StreamDefinition? Definition = null, StreamChange? Change = null);
