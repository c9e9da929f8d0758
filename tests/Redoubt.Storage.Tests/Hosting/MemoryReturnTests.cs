using Redoubt.Storage.Pacing;

namespace Redoubt.Storage.Tests.Hosting;

public sealed class MemoryReturnTests
{
    private const long Usual = 80 << 20;
    private readonly StoppedTime _time = new();
    private readonly List<string> _steps = [];
    private readonly MemoryReturn _memory;
    private TimeSpan _cpu;
    private long _resident = Usual;

    public MemoryReturnTests()
    {
        _memory = new MemoryReturn(_time, () => _cpu, () => _resident);
        Run(seconds: 1);
    }

    [Fact]
    public void Memory_that_parked_tenants_have_freed_goes_back_without_growth()
    {
        _memory.NoteFreed(2 * MemoryReturn.Growth);
        Run(seconds: 60);
        Assert.Equal(["free", "release"], _steps);
    }

    [Fact]
    public void Memory_goes_back_once_after_a_load_and_never_during_it()
    {
        _resident = 3 * Usual;
        Run(seconds: 30, cpuShare: 0.5);
        Run(seconds: 30, isBusy: true);
        Assert.Empty(_steps);

        // It stays as large, as with a full cache.
        Run(seconds: 60);
        Assert.Equal(["free", "release"], _steps);

        _resident += 2 * MemoryReturn.Growth;
        Run(seconds: 11);
        Assert.Equal(["free", "release", "free", "release"], _steps);
    }

    [Fact]
    public void A_process_that_has_grown_little_is_not_paused()
    {
        _resident += MemoryReturn.Growth;
        Run(seconds: 60);
        Assert.Empty(_steps);
    }

    [Fact]
    public void A_load_that_returns_in_between_puts_the_pause_off()
    {
        _resident = 3 * Usual;
        Run(seconds: 4);
        Run(seconds: 10, isBusy: true);
        Assert.Equal(["free"], _steps);
    }

    private void Run(int seconds, double cpuShare = 0.01, bool isBusy = false)
    {
        for (int i = 0; i < seconds; i++)
        {
            _time.Skip(TimeSpan.FromSeconds(1));
            _cpu += TimeSpan.FromSeconds(cpuShare);
            _memory.Round(isBusy, () => _steps.Add("free"), () => _steps.Add("release"));
        }
    }
}
