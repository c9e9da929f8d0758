using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Redoubt.Shared;

/// <summary>
/// librdkafka's mock cluster on loopback, in a kcat process. It speaks Kafka's protocol, and creates topics of four partitions on first
/// use. It fences nobody, shows aborted records, and keeps only the last 5 MiB of a partition.
/// </summary>
internal sealed partial class MockKafka : IAsyncDisposable
{
    private readonly Process _process;

    private MockKafka(Process process, string address) => (_process, Address) = (process, address);

    /// <summary>The bootstrap servers: <c>127.0.0.1:PORT</c> of each broker, with commas between.</summary>
    public string Address { get; }

    /// <summary>Starts it; skips the test without kcat.</summary>
    public static async Task<MockKafka> StartAsync(int brokers = 1)
    {
        // A producer that waits for its input, and so ends with this process. librdkafka replaces the address with the mock's.
        var process = Kcat("-P", "-b", "127.0.0.1:1", "-t", "unused", "-X", $"test.mock.num.brokers={brokers}");
        try
        {
            while (await Wait.ForAsync("the address of the mock cluster", process.StandardError.ReadLineAsync()) is { } line)
            {
                if (Replaced().Match(line) is { Success: true } match)
                {
                    _ = process.StandardError.BaseStream.CopyToAsync(System.IO.Stream.Null);
                    return new MockKafka(process, match.Groups[1].Value);
                }
            }

            throw new InvalidOperationException("kcat has not started a mock cluster.");
        }
        catch
        {
            process.Kill();
            process.Dispose();
            throw;
        }
    }

    /// <summary>What a read_committed consumer gets from any Kafka, by partition and offset.</summary>
    public static async Task<IReadOnlyList<KafkaRecord>> ReadAsync(string address, string topic)
    {
        using var kcat = Kcat(
            "-C", "-b", address, "-t", topic, "-o", "beginning", "-e", "-q", "-J",
            "-X", "isolation.level=read_committed", "-X", "fetch.wait.max.ms=10");
        try
        {
            var errors = kcat.StandardError.ReadToEndAsync();
            string lines = await Wait.ForAsync($"the records of {topic}", kcat.StandardOutput.ReadToEndAsync());
            await kcat.WaitForExitAsync();
            Assert.True(kcat.ExitCode == 0 || (await errors).Contains("Unknown topic", StringComparison.Ordinal), await errors);
            return [.. lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(Parse).OrderBy(r => (r.Partition, r.Offset))];
        }
        finally
        {
            kcat.Kill();
        }
    }

    /// <summary>A topic's records, aborted ones too, by partition and offset.</summary>
    public Task<IReadOnlyList<KafkaRecord>> ReadAsync(string topic) => ReadAsync(Address, topic);

    /// <summary>The brokers stop answering, and keep their records.</summary>
    public void Pause()
    {
        Signal("STOP");
        Wait.Until("the brokers to stop", () => Directory.GetDirectories($"/proc/{_process.Id}/task").All(IsStopped));

        static bool IsStopped(string thread) => File.ReadAllText($"{thread}/stat").Contains(") T ", StringComparison.Ordinal);
    }

    public void Resume() => Signal("CONT");

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    private static KafkaRecord Parse(string line)
    {
        using var json = JsonDocument.Parse(line);
        var record = json.RootElement;
        var headers = record.TryGetProperty("headers", out var list) ? list.EnumerateArray().Select(h => h.GetString() ?? "") : [];
        return new KafkaRecord(
            record.GetProperty("partition").GetInt32(),
            record.GetProperty("offset").GetInt64(),
            record.GetProperty("key").GetString(),
            record.GetProperty("payload").GetString(),
            headers.Chunk(2).ToDictionary(pair => pair[0], pair => pair[1]));
    }

    private static Process Kcat(params string[] arguments)
    {
        try
        {
            return Process.Start(new ProcessStartInfo("kcat", arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment = { ["KCAT_CONFIG"] = "/dev/null" },
            })!;
        }
        catch (Win32Exception)
        {
            Assert.Skip("kcat is not installed.");
            throw;
        }
    }

    [GeneratedRegex(@"replaced with (\S+)")]
    private static partial Regex Replaced();

    private void Signal(string name)
    {
        using var kill = Process.Start("sh", ["-c", "kill -s \"$0\" \"$1\"", name, _process.Id.ToString(CultureInfo.InvariantCulture)]);
        kill.WaitForExit();
        Assert.Equal(0, kill.ExitCode);
    }
}
