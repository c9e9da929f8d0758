using System.Diagnostics;
using System.Globalization;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;

namespace Redoubt.Compute.Tests;

/// <summary>The agent as PID 1, which it is in a container.</summary>
[Full]
public sealed class FirstProcessTests
{
    private static readonly string Unshare =
        $"unshare {(Environment.IsPrivilegedProcess ? "" : "--map-current-user")} --pid --fork --mount-proc --kill-child";

    [Fact]
    public async Task A_SIGTERM_during_the_start_is_not_lost()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1));
        string certificate = volume.WriteFile($"slow/{TlsIdentity.CertificateFile}", "");
        File.Delete(certificate);
        Assert.True(await SucceedsAsync($"mkfifo '{certificate}'"));
        var agent = await StartAsync(volume, new() { ["REDOUBT_TLS_DIR"] = Path.GetDirectoryName(certificate)! });

        // Once this is open, the agent waits for its certificate.
        await using var pipe = await Wait.ForAsync(
            "the agent to read its certificate",
            Task.Run(() => new FileStream(certificate, FileMode.Open, FileAccess.Write, FileShare.ReadWrite)),
            describe: () => Task.FromResult(agent.Log));
        Terminate(agent);

        Assert.Equal(ProcessTree.Terminate, await agent.WhenEndedAsync());
    }

    [Fact]
    public async Task A_SIGTERM_after_the_start_stops_it_in_order()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1));
        await volume.StopStorageAsync(0, cleanly: false);
        var agent = await StartAsync(volume, []);
        await agent.WhenLoggedAsync("Opening volume");

        Terminate(agent);

        Assert.Equal(0, await agent.WhenEndedAsync());
    }

    private static async Task<RealAgent> StartAsync(RealVolume volume, Dictionary<string, string> settings)
    {
        Assert.SkipUnless(await SucceedsAsync($"{Unshare} true"), "no PID namespace can be made; run as root");
        return await volume.StartAgentAsync("one", settings, untilReady: false, prelude: $"exec {Unshare} \"$0\"");
    }

    private static async Task<bool> SucceedsAsync(string command)
    {
        using var shell = Process.Start("sh", ["-c", command]);
        await Wait.ForAsync(command, shell.WaitForExitAsync());
        return shell.ExitCode == 0;
    }

    /// <summary>Signals the only child of unshare.</summary>
    private static void Terminate(RealAgent agent)
    {
        string child = Directory.GetDirectories("/proc").Select(folder => Path.GetFileName(folder)).Single(IsChild);
        Assert.True(ProcessTree.Signal(int.Parse(child, CultureInfo.InvariantCulture), ProcessTree.Terminate));

        bool IsChild(string pid)
        {
            try
            {
                return pid.All(char.IsAsciiDigit) && File.ReadLines($"/proc/{pid}/status").Contains($"PPid:\t{agent.Process.Id}");
            }
            catch (IOException)
            {
                return false;
            }
        }
    }
}
