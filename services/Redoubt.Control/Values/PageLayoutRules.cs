using Redoubt.Protocol.Configurations;

namespace Redoubt.Control.Values;

/// <summary>Which page copies and shards a volume can have. The custom resource has the same rules.</summary>
/// <param name="Prefix">What stands before each name where the user writes it.</param>
/// <param name="PageCopies">The name of the setting for page copies.</param>
/// <param name="PageShards">The name of the setting for page shards.</param>
public sealed record PageLayoutRules(string Prefix, string PageCopies, string PageShards)
{
    /// <summary>In the words of the command line.</summary>
    public static PageLayoutRules Options { get; } = new("--", "page-copies", "page-shards");

    /// <summary>In the words of a manifest.</summary>
    public static PageLayoutRules Fields { get; } = new("spec.storage.", "pageCopies", "pageShards");

    /// <summary>Why a volume cannot have this layout, and what to write instead; null: it can.</summary>
    public string? Problem(int copies, int groups, int? pageCopies, int pageShards)
    {
        string held = Prefix + PageCopies, shards = Prefix + PageShards;
        bool isDivided = copies == PageLayouts.Copies && pageCopies == PageLayouts.Holders;
        return (pageCopies, pageShards) switch
        {
            (not (null or 3 or 6), _) => $"{held} {pageCopies} is not possible; use 6 or 3",
            (_, not (1 or 2)) => $"{shards} {pageShards} is not possible; use 1 or 2",
            _ when pageCopies > copies => $"{held} {pageCopies} is more than {Prefix}copies {copies}; leave it out",
            (_, > 1) when !isDivided => $"{shards} {pageShards} needs {held} 3 and {Prefix}copies 6",
            _ when isDivided && groups > 1 => $"{held} 3 needs {Prefix}groups 1, not {groups}; use {held} 6 with several protection groups",
            _ => null,
        };
    }
}
