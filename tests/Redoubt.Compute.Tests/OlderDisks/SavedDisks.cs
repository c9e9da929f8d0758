using Redoubt.Local.Toolchain;

namespace Redoubt.Compute.Tests.OlderDisks;

/// <summary>A copy of all storage disks and of the issuer's record, so that nobody but the computes knows what came after it.</summary>
internal sealed class SavedDisks
{
    private readonly RealVolume _volume;

    private SavedDisks(RealVolume volume) => _volume = volume;

    private IEnumerable<int> All => Enumerable.Range(0, _volume.Ports.Count);

    /// <summary>Stops storage, copies it, and starts it again.</summary>
    public static async Task<SavedDisks> TakeAsync(RealVolume volume)
    {
        var saved = new SavedDisks(volume);
        await saved.StopAsync();
        foreach (string path in saved.All.Select(volume.StorageFolder).Append(volume.MembershipFile))
        {
            Assert.Equal(0, (await Tool.RunAsync("cp", ["-a", path, $"{path}.saved"])).ExitCode);
        }

        saved.Start([.. saved.All]);
        return saved;
    }

    /// <summary>Stops storage, and puts back the record and some disks.</summary>
    public async Task PutBackAsync(params int[] copies)
    {
        await StopAsync();
        File.Copy($"{_volume.MembershipFile}.saved", _volume.MembershipFile, overwrite: true);
        foreach (string folder in copies.Select(_volume.StorageFolder))
        {
            Directory.Delete(folder, recursive: true);
            Directory.Move($"{folder}.saved", folder);
        }
    }

    public void Start(params int[] copies) => Array.ForEach(copies, copy => _volume.StartStorage(copy));

    private Task StopAsync() => Task.WhenAll(All.Select(copy => _volume.StopStorageAsync(copy, cleanly: true)));
}
