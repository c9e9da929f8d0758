using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Redoubt.Control.History;
using Redoubt.Kubectl.Tools;

namespace Redoubt.Kubectl.History;

/// <summary>
/// One <c>kubectl exec</c> of <c>images/history.sh</c>. kubectl's exit status is not trusted: the result is complete only if both outputs
/// end in the script's mark. The request goes through standard input, because arguments appear in the API server's audit log.
/// </summary>
internal sealed class CommandSession : IDisposable
{
    /// <summary>The script's modes: run one command, or only keep the pod alive for the commands of other sessions.</summary>
    public const string Run = "run", Keep = "keep";

    private const string End = "end ";

    private readonly string _token = RandomNumberGenerator.GetHexString(32, lowercase: true);
    private readonly Process _kubectl;
    private readonly MarkedStream _output, _notes;

    public CommandSession(KubectlProgram kubectl, string pod, string container, string mode)
    {
        var start = kubectl.Command(
            ["exec", pod, "--container", container, "--stdin", "--", HistoryPod.Script, mode, HistoryPod.Folder, _token]);
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        _kubectl = ChildProcess.Start(start);
        (_output, _notes) = (new(_kubectl.StandardOutput.BaseStream, _token), new(_kubectl.StandardError.BaseStream, _token));
    }

    public bool HasEnded => _kubectl.HasExited;

    /// <summary>Waits until the script runs. Before that it has no request, so nothing can have been changed.</summary>
    /// <returns>Null once the script runs; otherwise kubectl's error message.</returns>
    public async Task<string?> BeginAsync(CancellationToken cancellation)
    {
        using var errorText = new MemoryStream();
        if (await _notes.CopyToMarkAsync(errorText, cancellation) is not null)
        {
            return null;
        }

        await _kubectl.WaitForExitAsync(cancellation);
        return new ProcessOutput(_kubectl.ExitCode, "", Encoding.UTF8.GetString(errorText.ToArray())).LastError;
    }

    /// <summary>Runs the command, and passes its outputs on. Cancelling ends only the wait; disposing stops the command.</summary>
    /// <param name="keepPresent">For <c>--replace</c>: takes a snapshot when the command asks, and returns the sentence about it.</param>
    /// <returns>The command's exit status, or null when the connection has ended first.</returns>
    public async Task<int?> RunAsync(
        HistoryRequest request, Stream output, Stream errors, Func<Task<string>>? keepPresent, CancellationToken cancellation)
    {
        request = request with { SnapshotPrompt = request.Replace ? $"\0{_token} snapshot" : null };
        await SendAsync(JsonSerializer.Serialize(request, HistoryJson.Default.HistoryRequest), cancellation);
        Task<string?>[] both = [Task.Run(() => _output.CopyToMarkAsync(output, cancellation), cancellation), NotesAsync()];

        // The double await throws as soon as one copy fails. Nobody reads its pipe then, and the other would wait forever.
        await await Task.WhenAny(both);
        return await Task.WhenAll(both).WaitAsync(cancellation) is [{ } last, var same] && last == same
            && last.StartsWith(End, StringComparison.Ordinal)
            && int.TryParse(last.AsSpan(End.Length), NumberStyles.None, CultureInfo.InvariantCulture, out int status) ? status : null;

        async Task<string?> NotesAsync()
        {
            string? words;
            while ((words = await _notes.CopyToMarkAsync(errors, cancellation)) == "snapshot")
            {
                await SendAsync(await keepPresent!(), cancellation);
            }

            return words;
        }
    }

    /// <summary>Closes the script's standard input, which stops the command and ends the script.</summary>
    public void Dispose()
    {
        try
        {
            _kubectl.StandardInput.Close();
        }
        catch (IOException)
        {
            // kubectl has ended.
        }

        if (!_kubectl.WaitForExit(TimeSpan.FromSeconds(2)))
        {
            _kubectl.Kill(entireProcessTree: true);
        }

        _kubectl.Dispose();
    }

    private async Task SendAsync(string line, CancellationToken cancellation)
    {
        try
        {
            await _kubectl.StandardInput.BaseStream.WriteAsync(Encoding.UTF8.GetBytes(line + "\n"), cancellation);
            await _kubectl.StandardInput.BaseStream.FlushAsync(cancellation);
        }
        catch (IOException)
        {
            // kubectl has ended, which the caller learns from the end of its outputs.
        }
    }
}
