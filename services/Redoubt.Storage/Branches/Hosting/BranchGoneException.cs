namespace Redoubt.Storage.Branches.Hosting;

/// <summary>The branch has been deleted or reset, or has expired.</summary>
/// <param name="branch">Its name or volume id, quoted.</param>
internal sealed class BranchGoneException(string branch) : Exception($"branch {branch} has been deleted or reset, or has expired");
