using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages.Bases;

/// <summary>Reads a remote base for one <see cref="PageView"/>. It answers only what is known without asking the source.</summary>
/// <param name="local">The keys whose pages the view's own rows already have, so that the base is not needed for them.</param>
internal sealed class RemoteView(RemoteBase remote, LocalKeys local, FetchedPages? fetched) : IBaseView
{
    public BasePage Read(in PageKey key, ref PageReader? reader, Span<byte> page)
    {
        var answer = Find(key, out var image);
        if (answer != PageAnswer.Page)
        {
            return new BasePage(answer);
        }

        // A page that cannot be unpacked is not reported as store corruption, because the damage is in the source, not on this disk.
        return PackedPage.TryUnpack(image.Span, page)
            ? new BasePage(answer, remote.At, image.Length < PackedPage.MostBytes ? image : default)
            : throw new SegmentNotReadyException(NotReadyReason.NotApplied, $"{key} from the source of the restore cannot be unpacked");
    }

    public bool HasVersion(in PageKey key) => Find(key, out _) switch
    {
        PageAnswer.NeedsBase => throw new NeedsBaseException(KeyRange.From(key, 1)),
        var answer => answer == PageAnswer.Page,
    };

    public PageKey? FirstPage(KeyRange range, out bool isOld)
    {
        isOld = true;
        var rest = range.NotBelow(local.Below);
        if (fetched is not null && fetched.Range.Contains(rest.First))
        {
            if (fetched.FirstFrom(rest.First) is { } key && rest.Contains(key))
            {
                return key;
            }

            rest = rest.NotBelow(fetched.Range.End);
        }

        return local.Covers(rest) ? null : throw new NeedsBaseException(rest);
    }

    public void Require(Partitions listed)
    {
        if (fetched is not null && !fetched.Partitions.Covers(listed))
        {
            throw new NeedsBaseException(fetched.Range);
        }
    }

    public void Dispose()
    {
    }

    private PageAnswer Find(in PageKey key, out ReadOnlyMemory<byte> image)
    {
        image = default;
        if (local.Contains(key))
        {
            return PageAnswer.Absent;
        }

        if (fetched is not null && fetched.TryGet(key, out image))
        {
            return image.IsEmpty ? PageAnswer.Absent : PageAnswer.Page;
        }

        return remote.IsKnownAbsent(key) ? PageAnswer.Absent : PageAnswer.NeedsBase;
    }
}
