using Redoubt.Archive;
using Redoubt.Archive.Lineage;
using Redoubt.Archive.Stores;
using Redoubt.Control.Branches;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Archives;

/// <summary>An archive as a person names it: the URL of the store, with one volume in it, or with the volume's id behind it.</summary>
internal sealed class ArchiveLocator : IDisposable
{
    private readonly IObjectStore _store;

    private ArchiveLocator(string url, string? keyFile, IObjectStore store, ArchiveCatalog catalog, string volume) =>
        (Url, KeyFile, _store, Catalog, Archive) = (url, keyFile, store, catalog, catalog.Open(volume));

    /// <summary>Of the store, without the volume.</summary>
    public string Url { get; }

    /// <summary>File with the key; null: none.</summary>
    public string? KeyFile { get; }

    /// <summary>The volume's archive.</summary>
    public VolumeArchive Archive { get; }

    /// <summary>All volumes of the store.</summary>
    public ArchiveCatalog Catalog { get; }

    /// <summary>Finds a volume's archive.</summary>
    /// <param name="url">Of the store, or of the volume's folder in it.</param>
    /// <param name="keyFile">File with the key; null: none.</param>
    /// <param name="volume">Which one; null: the current one of the cluster that archives there.</param>
    /// <param name="cancellation">Ends it.</param>
    /// <param name="problem">Why there may be none yet; null: nothing is known.</param>
    /// <param name="asksWhich">Of several volumes none is chosen, also when they are all of one cluster.</param>
    /// <exception cref="CliException">There is none, or there are several.</exception>
    public static async Task<ArchiveLocator> OpenAsync(string url, string? keyFile, Guid? volume, CancellationToken cancellation, string? problem = null, bool asksWhich = false)
    {
        int access = url.IndexOf('?', StringComparison.Ordinal);
        string how = access < 0 ? "" : url[access..];
        url = url[..(access < 0 ? url.Length : access)];
        url = url.EndsWith("://", StringComparison.Ordinal) ? url : url.TrimEnd('/');
        int slash = url.LastIndexOf('/');
        if (volume is null && slash > 0 && Guid.TryParseExact(url[(slash + 1)..], "D", out var named))
        {
            (url, volume) = (url[..slash], named);
        }

        try
        {
            keyFile = keyFile is null ? null : Path.GetFullPath(keyFile);
            var seal = SealOf(keyFile);
            var store = ObjectStores.Open(url + how);
            var catalog = new ArchiveCatalog(store, seal);
            await catalog.ListAsync(cancellation);
            var there = catalog.Volumes;
            if (volume is { } id ? !there.Contains(id.ToString("D")) : there.Count == 0)
            {
                string which = volume is null ? "" : $" of volume {volume}", why = problem is null ? "" : $": {problem.TrimEnd('.')}";
                throw new CliException($"{url} holds no archive{which}{why}.");
            }

            if ((volume?.ToString("D") ?? (there.Count == 1 ? there[0] : asksWhich ? null : await catalog.CurrentAsync(cancellation))) is { } chosen)
            {
                return new ArchiveLocator(url + how, keyFile, store, catalog, chosen);
            }

            var choices = new List<string>();
            foreach (string other in there)
            {
                var local = ClusterPaths.InHome().Where(paths => paths.TryLoad()?.Volume == Guid.Parse(other)).Select(paths => $"cluster {Path.GetFileName(paths.Folder)}").ToList();
                var facts = await catalog.DescribeAsync(other, cancellation);
                choices.Add($"{url}/{other}{how} ({string.Join("; ", local.Union(facts))})");
            }

            throw CliException.Usage($"{url} holds the archives of {there.Count} volumes", $"name one: {string.Join(", ", choices)}");
        }
        catch (FormatException e)
        {
            throw new CliException($"{e.Message}.", CliException.WrongUsage);
        }
        catch (Exception e) when (e is ObjectStoreException or ArchiveException)
        {
            throw Failed(e);
        }
    }

    /// <summary>Asks the archive; what goes wrong is one sentence.</summary>
    /// <param name="ask">The question.</param>
    /// <param name="context">What that sentence adds in parentheses; null: nothing.</param>
    public async Task<T> AskAsync<T>(Func<VolumeArchive, Task<T>> ask, string? context = null)
    {
        try
        {
            return await ask(Archive);
        }
        catch (Exception e) when (e is ObjectStoreException or ArchiveException)
        {
            throw context is null ? Failed(e) : new CliException($"{Failed(e).Message.TrimEnd('.')} ({context}).");
        }
    }

    /// <summary>Runs a check of the archive; what goes wrong is one sentence.</summary>
    public Task RequireAsync(Func<VolumeArchive, Task> check) => AskAsync(async archive =>
    {
        await check(archive);
        return true;
    });

    /// <summary>The names of the branches that have archives under the store's URL.</summary>
    public async Task<IReadOnlyList<string>> BranchesAsync(CancellationToken cancellation)
    {
        using var branches = ObjectStores.Open(BranchArchive.UrlOf(Url, ""));
        return await branches.FoldersAsync(cancellation);
    }

    /// <inheritdoc/>
    public void Dispose() => _store.Dispose();

    private static ObjectSeal SealOf(string? keyFile)
    {
        try
        {
            return ObjectSeal.FromFile(keyFile);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException($"--archive-key {keyFile} cannot be read ({e.Message.TrimEnd('.')}).", CliException.WrongUsage);
        }
    }

    /// <summary>A sentence; one that begins with a name keeps it as it is.</summary>
    private static CliException Failed(Exception e) => new(
        $"{(e.Message.Split(' ')[0].All(char.IsAsciiLetter) ? char.ToUpperInvariant(e.Message[0]) : e.Message[0])}{e.Message[1..].TrimEnd('.')}.");
}
