using Redoubt.Storage.Pages;
using Redoubt.Wal;
using static Redoubt.Storage.Tests.Branches.Pages.PageModel;

namespace Redoubt.Storage.Tests.Branches.Pages;

/// <summary>An image at a pin makes that read good, and no other read wrong.</summary>
public sealed class PinnedImageTests : IDisposable
{
    private static readonly PageKey Key = new(new RelFileLocator(1663, 5, 16384), Fork.Main, 0);
    private readonly StoreTree _tree = new();
    private readonly TestPin _first;
    private readonly TestPin _second;

    /// <summary>Two rows: an image, and one run that reaches across two pins.</summary>
    public PinnedImageTests()
    {
        Root.Write(Image(Key, 7));
        Root.Add(Poke(Key, 1, 1));
        _first = Root.Pin();
        Root.Add(Poke(Key, 2, 2));
        _second = Root.Pin();
        Root.Write(Poke(Key, 3, 3));
    }

    private TestStore Root => _tree.Root;

    public void Dispose() => _tree.Dispose();

    [Fact]
    public void A_sound_run_across_the_pin_keeps_its_later_changes()
    {
        Root.Spoil(Key, 0);
        Assert.True(Repair(_first));
        Root.Check();
        Assert.Empty(Root.Collect());
        Root.Check();
    }

    [Fact]
    public void Earlier_pins_stay_refused_until_they_are_repaired_themselves()
    {
        Root.Spoil(Key, 0);
        Assert.True(Repair(_second));
        Assert.Throws<StoreCorruptException>(() => Root.Read(Key, _first.At));
        Assert.True(Repair(_first));
        Root.Check();
    }

    [Fact]
    public void Behind_a_corrupt_run_reads_go_on_failing_until_each_is_repaired()
    {
        Root.Spoil(Key, 1);
        Assert.True(Repair(_first));
        Assert.Equal([7, 1, 7, 7], Root.Read(Key, _first.At)![Header..(Header + 4)]);
        Assert.Throws<StoreCorruptException>(() => Root.Read(Key, _second.At));
        Root.Collect();
        Assert.Throws<StoreCorruptException>(() => Root.Read(Key));
        Assert.True(Repair(_second));
        Assert.Throws<StoreCorruptException>(() => Root.Read(Key));
        Root.Store.PutImage(Key, Root.End, Root.Pages[Key]);
        Root.Check();

        // Nothing corrupt is left for the scrub to find.
        Root.Write(Poke(Key, 4, 4));
        Root.Collect();
        Assert.All(Root.Rows(StoreKeys.Page), row => RowValue.Open(Key, 0, Root.Store.Get(row), out _));
        Root.Check();
    }

    [Fact]
    public void A_pin_at_the_applied_end_leaves_later_changes_readable()
    {
        var last = Root.Pin();
        Root.Spoil(Key, 1);
        Assert.True(Repair(last));
        Root.Write(Poke(Key, 4, 4));
        Assert.Equal([7, 1, 2, 3, 4], Root.Read(Key)![Header..(Header + 5)]);
    }

    [Fact]
    public void An_image_that_comes_after_its_page_was_collected_is_not_stored()
    {
        Root.Write(Truncate(Key.Rel, 0));
        Root.Pins.Clear();
        Root.Collect();
        Assert.False(Repair(_first));
        Root.Check();
    }

    private bool Repair(TestPin pin) => PinnedImage.Put(Root.Store, Key, pin.At, pin.Pages[Key]);
}
