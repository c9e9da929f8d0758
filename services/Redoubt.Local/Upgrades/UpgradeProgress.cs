using Redoubt.Control.Upgrades;
using Redoubt.Local.Requests;
using Redoubt.Processes;

namespace Redoubt.Local.Upgrades;

/// <summary>The progress lines and the result of one upgrade or rehearsal, which commands poll for. Thread-safe.</summary>
internal sealed class UpgradeProgress(UpgradeRequest request, Action<string> log)
{
    private readonly List<string> _lines = [];
    private readonly HashSet<UpgradeFinding> _named = [];
    private readonly ChangeSignal _changed = new();
    private volatile UpgradeResult? _result;
    private volatile bool _isCancelled;

    public UpgradeRequest Request => request;

    public bool HasEnded => _result is not null;

    public bool IsCancelled => _isCancelled;

    public void Cancel() => _isCancelled = true;

    public void Report(string line)
    {
        log(line);
        lock (_lines)
        {
            _lines.Add(line);
        }

        _changed.Raise();
    }

    /// <summary>Reports the findings that it has not reported yet.</summary>
    public void Name(IEnumerable<UpgradeFinding> findings)
    {
        foreach (var finding in findings.Where(_named.Add))
        {
            bool isOpen = !request.Force && UpgradeFindingKinds.NeedingConsent.Contains(finding.Kind);
            Report($"  {(isOpen ? "Needs --force: " : "")}{finding.Message}");
        }
    }

    public void End(UpgradeResult result)
    {
        log(result.Failure ?? "done");
        if (result.Output is { } output)
        {
            log(output);
        }

        _result = result;
        _changed.Raise();
    }

    /// <summary>Waits until there are more lines than the caller has seen, or a result.</summary>
    public async Task<UpgradeAnswer> NextAsync(int seen)
    {
        while (true)
        {
            // The signal is taken first, so no later change is missed. The result is read before the lines, so no line is lost.
            var next = _changed.Next;
            var result = _result;
            lock (_lines)
            {
                if (_lines.Count > seen || result is not null)
                {
                    return new UpgradeAnswer([.. _lines.Skip(seen)], result);
                }
            }

            await next;
        }
    }
}
