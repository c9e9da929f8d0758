using System.Diagnostics;

namespace Redoubt.Simulation.Tests;

/// <summary>Runs the model checker on a model of <c>tests/models</c>.</summary>
internal static class Spin
{
    /// <summary>Searches all states, and returns the verifier's report.</summary>
    /// <param name="model">The file's name.</param>
    /// <param name="switches">For the preprocessor.</param>
    /// <param name="options">For the verifier; <c>-E</c> accepts processes that wait for ever.</param>
    public static async Task<string> SearchAsync(string model, string switches, string options = "")
    {
        string[] path = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        Assert.SkipUnless(path.Any(folder => File.Exists(Path.Combine(folder, "spin"))), "Spin is not installed (apt install spin)");
        var work = Directory.CreateTempSubdirectory("redoubt-spin-");
        try
        {
            File.Copy(Path.Combine(AppContext.BaseDirectory, model), Path.Combine(work.FullName, model));
            string script = $"spin {switches} -a {model} && cc -O1 -DSAFETY -w -o pan pan.c && ./pan {options} -n";
            var start = new ProcessStartInfo("sh", ["-c", script]) { WorkingDirectory = work.FullName, RedirectStandardOutput = true };
            using var search = Process.Start(start)!;
            string output = await search.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
            Assert.DoesNotContain("search depth too small", output, StringComparison.Ordinal);
            Assert.DoesNotContain("out of memory", output, StringComparison.Ordinal);
            return output;
        }
        finally
        {
            work.Delete(recursive: true);
        }
    }
}
