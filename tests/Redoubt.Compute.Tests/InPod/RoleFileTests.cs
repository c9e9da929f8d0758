using Redoubt.Compute.Configuration;

namespace Redoubt.Compute.Tests.InPod;

/// <summary>The files are laid out and replaced as the kubelet does it.</summary>
public sealed class RoleFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-role-").FullName;
    private readonly string _file;

    public RoleFileTests()
    {
        Publish("replica");
        _file = File.CreateSymbolicLink(Path.Combine(_folder, "role"), "..data/role").FullName;
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_new_label_is_signalled_and_promotes()
    {
        using var changes = new FolderChanges([_file]);
        var (changed, promoted) = (changes.Next, RoleFile.WhenPrimaryAsync(_file, null, TestContext.Current.CancellationToken));
        Assert.False(changes.IsBlind || changed.IsCompleted || promoted.IsCompleted);
        Publish("compute");
        await Wait.ForAsync("the signal and the promotion", Task.WhenAll(changed, promoted));
    }

    [Fact]
    public void A_folder_that_cannot_be_watched_has_to_be_polled()
    {
        using var changes = new FolderChanges([_file, Path.Combine(_folder, "missing", "follow")]);
        Assert.True(changes.IsBlind);
    }

    private void Publish(string role)
    {
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Path.Combine(_folder, $"..{role}")).FullName, "role"), role);
        using var swap = System.Diagnostics.Process.Start("ln", ["-sfT", $"..{role}", Path.Combine(_folder, "..data")]);
        swap.WaitForExit();
    }
}
