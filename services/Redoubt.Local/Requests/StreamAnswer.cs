using Redoubt.Local.Clusters;

namespace Redoubt.Local.Requests;

/// <summary>The supervisor's answer to a <see cref="StreamRequest"/>.</summary>
/// <param name="Streams">All streams, if the request was a list.</param>
internal sealed record StreamAnswer(IReadOnlyList<StreamListing> Streams, string? Notice = null);
