using Redoubt.Local.Clusters;

namespace Redoubt.Local.Requests;

/// <summary>The supervisor's answer to a <see cref="StreamRequest"/>.</summary>
/// <param name="Streams">Of a list, all streams.</param>
/// <param name="Notice">What the user should be told.</param>
/// <param name="Format">Of a list, the highest format of a definition that the supervisor reads; null: the first.</param>
internal sealed record StreamAnswer(IReadOnlyList<StreamListing> Streams, string? Notice = null, int? Format = null);
