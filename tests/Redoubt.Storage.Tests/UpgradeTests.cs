using System.Buffers.Binary;
using System.Security.Cryptography;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Upgrades;

namespace Redoubt.Storage.Tests;

/// <summary>The upgrade of a segment that release 0a67590 wrote. Its log has records and frames that are too long for today's.</summary>
[Full]
public sealed class UpgradeTests : IAsyncLifetime
{
    private ReleaseFixture _fixture = null!;
    private Dictionary<string, byte[]> _written = null!;
    private string _volume = null!;

    private string Folder => _fixture.Folder;

    private string SegmentPath => Path.Combine(Folder, "segment");

    private string[] LogFiles => [.. Directory.GetFiles(Path.Combine(Folder, "log"), "*.log").Order(StringComparer.Ordinal)];

    public async ValueTask InitializeAsync()
    {
        _fixture = await ReleaseFixture.UnpackAsync("0a67590", "1-killed/cluster/storage-0/group-0");
        _written = LogFiles.Append(SegmentPath).ToDictionary(path => path, File.ReadAllBytes);
        _volume = (await File.ReadAllTextAsync(SegmentPath)).Split('"')[3];
    }

    public ValueTask DisposeAsync()
    {
        _fixture.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public void An_upgrade_that_dies_at_any_step_is_finished_by_the_next_start()
    {
        Assert.NotEmpty(Scan().Damage);
        Assert.True(Upgrade(RealDisk.Instance));
        var (end, parts, damage) = Scan();
        Assert.Empty(damage);
        Assert.True(parts > 0 && end > 0x1000000);
        Assert.Equal(2UL, SegmentFile.Read(RealDisk.Instance, Folder)!.Epoch);
        Assert.False(Upgrade(RealDisk.Instance));

        var upgraded = _written.Keys.ToDictionary(path => path, File.ReadAllBytes);
        string[] changed = [.. _written.Keys.Where(path => !Same(upgraded[path], _written[path]))];
        int steps = 0;
        for (bool died = true; died; steps++)
        {
            Array.ForEach(changed, path => File.WriteAllBytes(path, _written[path]));
            var disk = new FaultyDisk { StepsLeft = steps };
            died = Record.Exception(() => Upgrade(disk)) is IOException;

            string[] done = [.. changed.Where(path => !Same(File.ReadAllBytes(path), _written[path]))];
            Assert.All(done, path => Assert.True(Same(File.ReadAllBytes(path), upgraded[path]), $"{path} is half written"));
            Assert.True(!done.Contains(SegmentPath) || done.Length == changed.Length, "the segment file came before its log");

            Upgrade(RealDisk.Instance);
            Assert.All(changed, path => Assert.True(Same(File.ReadAllBytes(path), upgraded[path]), $"{path} differs after step {steps}"));
        }

        Assert.True(steps > 4 * changed.Length);
        var opened = SegmentFile.Open(RealDisk.Instance, Folder, (TestOptions.Of() with { Volume = _volume }).Root, 0, new Random(1));
        Assert.True(opened.IsOn(RealDisk.Instance, Folder), "the scrub would report corruption");
    }

    [Fact]
    public void Damage_in_a_long_frame_stays_damage_and_a_damaged_segment_file_changes_nothing()
    {
        string path = LogFiles.First(file => _written[file].Length > 1 << 20);
        byte[] log = _written[path];
        int length = BinaryPrimitives.ReadInt32LittleEndian(log.AsSpan(LogFile.HeaderLength + 4));
        log[LogFile.HeaderLength + (length / 2)] ^= 1;
        File.WriteAllBytes(path, log);

        string before = Digest();
        Assert.Contains("belongs to volume", Refusal(() => SegmentUpgrade.Run(RealDisk.Instance, Folder, "another")));
        File.WriteAllBytes(SegmentPath, [.. _written[SegmentPath], (byte)' ']);
        Assert.Contains("is damaged", Refusal(() => Upgrade(RealDisk.Instance)));
        File.WriteAllBytes(SegmentPath, SegmentText.Encode(2, new SegmentFile { Volume = _volume, Group = 0 }.Encode().Json));
        Assert.Contains("is not of format 2", Refusal(() => Upgrade(RealDisk.Instance)));
        Assert.Equal(before, Digest());

        File.WriteAllBytes(SegmentPath, _written[SegmentPath]);
        Assert.True(Upgrade(RealDisk.Instance));
        Assert.Equal(path, Assert.Single(Scan().Damage).Path);
    }

    private static bool Same(byte[] one, byte[] other) => one.AsSpan().SequenceEqual(other);

    private static string Refusal(Func<object> action) => Assert.Throws<LogFormatException>(action).Message;

    private bool Upgrade(IDisk disk) => SegmentUpgrade.Run(disk, Folder, _volume);

    private string Digest() => string.Concat(LogFiles.Select(path => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))));

    /// <summary>The log as today's scan finds it: the end of its chain, how many entries are parts of records, and damage.</summary>
    private (ulong End, int Parts, List<LogDamage> Damage) Scan()
    {
        var frames = new List<LogFrameBytes>();
        var damage = new List<LogDamage>();
        foreach (string path in LogFiles)
        {
            using var file = LogFile.Open(RealDisk.Instance, path);
            damage.AddRange(LogScanner.Scan(file, isLast: false, null, new byte[file.Size], frames.Add, []));
        }

        ulong end = frames.OrderBy(frame => frame.From).Aggregate(0UL, (at, frame) => frame.From == at ? frame.End.To : at);
        Assert.True(damage.Count > 0 || end == frames.Max(frame => frame.End.To), "the chain has a gap");
        return (end, frames.Sum(frame => frame.Marks!.Count(mark => !mark.EndsRecord)), damage);
    }
}
