using Redoubt.Local.Clusters;

namespace Redoubt.Local.Requests;

/// <summary>The supervisor's answer to a <see cref="StreamRequest"/>.</summary>
/// <param name="Streams">Of a list, all streams.</param>
/// <param name="Notice">What the user should be told.</param>
internal sealed record StreamAnswer(IReadOnlyList<StreamListing> Streams, string? Notice = null);
