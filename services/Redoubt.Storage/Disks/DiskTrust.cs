using System.Globalization;

namespace Redoubt.Storage.Disks;

/// <summary>Counts how often a disk gave back other bytes than were written. One incident may show in a thousand places, which a scrub finds one after the
/// other: all that is found within a span counts once. Thread-safe.</summary>
/// <param name="options">How often is too often.</param>
/// <param name="time">What spans go by.</param>
internal sealed class DiskTrust(VolumeOptions options, TimeProvider time)
{
    private static readonly TimeSpan Memory = TimeSpan.FromDays(1);
    private readonly Lock _gate = new();
    private readonly Queue<DateTimeOffset> _spans = new();
    private DateTimeOffset _last = DateTimeOffset.MinValue;

    /// <summary>It has lied too often: repairing is no use.</summary>
    public bool IsLost
    {
        get
        {
            lock (_gate)
            {
                Forget();
                return options.QuarantineAfter > 0 && _spans.Count >= options.QuarantineAfter;
            }
        }
    }

    /// <summary>For people, once it <see cref="IsLost"/>.</summary>
    public string Message => string.Create(CultureInfo.InvariantCulture,
        $"this copy is quarantined: its disk returned corrupt data {options.QuarantineAfter} times within a day; move it to another disk and start it with an empty data directory");

    /// <summary>Damage was found.</summary>
    public void Lied()
    {
        lock (_gate)
        {
            var now = time.GetUtcNow();
            if (now - _last >= options.Node.QuarantineSpan)
            {
                _last = now;
                _spans.Enqueue(now);
            }
        }
    }

    private void Forget()
    {
        while (_spans.TryPeek(out var oldest) && time.GetUtcNow() - oldest > Memory)
        {
            _spans.Dequeue();
        }
    }
}
