namespace Redoubt.Storage.Branches.Hosting;

/// <summary>Describes why copying a branch's pages from the archive is stalled.</summary>
/// <param name="Message">The cause, and how far it has come.</param>
/// <param name="PagesLeft">About how many pages all its groups lack.</param>
internal sealed record CopyStall(string Cause, string Message, long PagesLeft);
