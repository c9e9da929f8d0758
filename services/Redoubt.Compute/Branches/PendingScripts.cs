using System.Text;
using System.Text.Json;
using Redoubt.Control.Branches;
using Redoubt.Control.Environments;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Branches;

/// <summary>
/// Tracks the branch's masking scripts that are not yet recorded as done in its volume. If a start of PostgreSQL finds any, it runs them on
/// a server that admits no clients, and stops. The next start records them in the volume, and serves clients.
/// </summary>
/// <remarks>One instance lasts for all starts of the agent.</remarks>
/// <param name="file">The file with the <see cref="BranchScripts"/>; null if there are none.</param>
internal sealed class PendingScripts(string? file)
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(1);
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);
    private readonly List<string> _committed = [];
    private string? _text;

    /// <summary>What the current start has to run, in order.</summary>
    public IReadOnlyList<BranchScript> Due { get; private set; } = [];

    /// <summary>Works out which scripts are due at this start.</summary>
    /// <param name="control">State at the end of the log.</param>
    /// <returns>The record that must continue the log before PostgreSQL starts; null when there is none.</returns>
    /// <exception cref="ConfigurationException">The file cannot be used, so nobody can tell whether the branch may open.</exception>
    public MadeRecord? Advance(IEnumerable<(string Path, ReadOnlyMemory<byte> Contents)> files, ControlState control)
    {
        if (file is null)
        {
            return null;
        }

        var recorded = ScriptRecord.Find(files);
        var done = recorded.Union(_committed).ToList();
        Due = [.. Read().Where(script => !done.Contains(script.Id))];
        return done.Count == recorded.Count ? null : KeptFile.Here(control, ScriptRecord.Path, ScriptRecord.Encode(done));
    }

    /// <summary>Call it when all due scripts have committed, and those commits are on a write quorum.</summary>
    public void Committed() => _committed.AddRange(Due.Select(script => script.Id));

    /// <summary>Completes when the file differs from what the last start read.</summary>
    public async Task WhenChangedAsync(CancellationToken cancellation)
    {
        string? now = _text;
        while (now == _text)
        {
            await Task.Delay(LookPeriod, cancellation).ConfigureAwait(false);
            now = TextFile.TryRead(file) ?? now;
        }
    }

    private IReadOnlyList<BranchScript> Read()
    {
        try
        {
            _text = File.ReadAllText(file!, Strict);
            var scripts = BranchScripts.Parse(_text).Scripts;
            bool isValid = scripts.All(IsComplete) && scripts.DistinctBy(script => script.Id).Count() == scripts.Count;
            return isValid ? scripts : throw new JsonException("each script needs a UUID of its own and a database");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException or DecoderFallbackException)
        {
            throw new ConfigurationException(
                $"{Variables.BranchScriptsFile} names '{file}', which cannot be used, so the branch stays closed: {e.Message}");
        }

        static bool IsComplete(BranchScript? script) => script is { Database.Length: > 0, Id.Length: 36 }
            && Guid.TryParseExact(script.Id, "D", out _) && !script.Database.Contains('\0', StringComparison.Ordinal);
    }
}
