using System.Diagnostics;
using System.Globalization;

namespace Redoubt.Cli.Tests.Testing;

/// <summary>The meters behind every test's cost. The oracle is what the work itself reads from the kernel.</summary>
[Exclusive]
public sealed class CpuMeterTests
{
    /// <summary>Spins until the shell has used one second of CPU time.</summary>
    private const string Burn = """
        while read -r _ _ _ _ _ _ _ _ _ _ _ _ _ u s _ </proc/$$/stat; [ $((u + s)) -lt 100 ]; do :; done
        """;

    [Fact]
    public async Task An_account_is_billed_its_threads_children_and_daemons_and_not_its_neighbours()
    {
        Assert.SkipWhen(ThreadMeter.Current is null, "Only ./redoubt test records costs.");
        var busy = await Task.WhenAll(
            BilledAsync(InSlicesAsync),
            BilledAsync(() => Task.Factory.StartNew(() => Spin(1), default, TaskCreationOptions.LongRunning, TaskScheduler.Default)),
            BilledAsync(() => ShellAsync("sh -c \"$0\"; :", Burn)),
            BilledAsync(DaemonAsync),
            BilledAsync(() => Task.Delay(TimeSpan.FromSeconds(1))));
        await Wait.UntilAsync("the next sample", () => busy[..^1].All(account => account.Own > 0.9));
        Assert.All(busy[..^1], account => Assert.InRange(account.Own, 0.9, 1.5));
        Assert.InRange(busy[^1].Own, 0, 0.1);
    }

    private static async Task<CpuAccount> BilledAsync(Func<Task> work)
    {
        var account = ThreadMeter.Current = new CpuAccount();
        await Task.Run(work);
        return account;
    }

    private static async Task InSlicesAsync()
    {
        for (int i = 0; i < 10; i++)
        {
            await Task.Run(() => Spin(0.1));
        }
    }

    private static void Spin(double seconds)
    {
        static double Used() =>
            double.Parse(ProcFiles.Read("/proc/thread-self/schedstat").Split(' ')[0], CultureInfo.InvariantCulture) / 1e9;

        for (double end = Used() + seconds; Used() < end;)
        {
            Thread.SpinWait(1000);
        }
    }

    /// <summary>As <c>up --detach</c>: the daemon's parent ends at once, and the command waits for the daemon's work.</summary>
    private static async Task DaemonAsync()
    {
        var folder = Directory.CreateTempSubdirectory("redoubt-meter-");
        var account = ThreadMeter.Current!;
        const string Daemon = """(setsid sh -c "$0"'; while [ -e "$0" ]; do sleep 0.5; done' "$1" &)""";
        var command = ShellAsync(Daemon + """; while [ -e "$1" ]; do sleep 0.5; done""", Burn, folder.FullName);
        try
        {
            await Wait.UntilAsync("the daemon's bill", () => account.Own > 0.9);
        }
        finally
        {
            folder.Delete();
            await command;
        }
    }

    private static async Task ShellAsync(params string[] arguments)
    {
        using var shell = Process.Start("sh", ["-c", .. arguments]);
        await shell.WaitForExitAsync();
    }
}
