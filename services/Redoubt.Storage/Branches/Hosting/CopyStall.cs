namespace Redoubt.Storage.Branches.Hosting;

/// <summary>The copying of a branch's pages from the archive does not go on.</summary>
/// <param name="Cause">Why not.</param>
/// <param name="Message">The cause, and how far it has come.</param>
/// <param name="PagesLeft">About how many pages all its groups lack.</param>
internal sealed record CopyStall(string Cause, string Message, long PagesLeft);
