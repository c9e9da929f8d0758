using Redoubt.Control.Resources;
using Redoubt.Control.Values;
using Redoubt.Local.Clusters;
using Redoubt.Local.Manifests;

namespace Redoubt.Local.Up;

/// <summary>The history window of a local cluster: by the options, else the manifest, else as before.</summary>
internal static class DesiredHistory
{
    private const long LeastBytes = 64 << 20;
    private static readonly TimeSpan Shortest = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Longest = TimeSpan.FromDays(365);

    /// <exception cref="CliException">A value is not possible, or a size has no window to apply to.</exception>
    public static ClusterSpec In(ClusterSpec spec, UpRequest request)
    {
        var history = request.Manifest is { Spec.History: not null } manifest ? Declared(manifest)
            : request.Manifest is not null && spec.History is { IsDeclared: true } ? null
            : spec.History;
        if (request.History is { } text)
        {
            history = text == HistorySpec.Off ? new LocalHistorySpec(0)
                : new LocalHistorySpec(Milliseconds(text, problem => Wrong($"--history: {problem}, or off.")), history?.MaxBytes);
        }

        long windowMs = WindowSettings.Of(spec with { History = history }).WindowMs;
        return spec with
        {
            History = request.HistoryMaxBytes switch
            {
                null => history,
                _ when windowMs == 0 =>
                    throw Wrong("--history-max-size has no effect without a history window; add --history 24h, or leave it out."),
                < LeastBytes => throw Wrong($"--history-max-size is too small; use at least {LeastBytes >> 20}MiB."),
                var bytes => (history ?? new LocalHistorySpec(windowMs)) with { MaxBytes = bytes },
            },
        };
    }

    /// <summary>What <c>up -f</c> says when the manifest no longer sets the window; null otherwise.</summary>
    public static string? Notice(Manifest manifest, ClusterSpec? before, ClusterSpec spec) =>
        before?.History is { IsDeclared: true } && spec.History is null && manifest.Spec.History is null
            ? $"The manifest has no spec.history any more: the history window {(spec.HasDefaultHistory ? "is 24h again" : "ends")}."
            : null;

    private static LocalHistorySpec Declared(Manifest manifest)
    {
        var history = manifest.Spec.History!;
        if (history.Window == HistorySpec.Off)
        {
            return new LocalHistorySpec(0, IsDeclared: true);
        }

        long window = Milliseconds(history.Window, problem => manifest.Refusal("spec.history.window", $"spec.history.window: {problem}"));
        return history.MaxBytes() is < LeastBytes
            ? throw manifest.Refusal("spec.history.maxSize", $"spec.history.maxSize is too small; write at least {LeastBytes >> 20}Mi")
            : new LocalHistorySpec(window, history.MaxBytes(), IsDeclared: true);
    }

    private static long Milliseconds(string text, Func<string, Exception> refusal)
    {
        try
        {
            var length = Duration.Parse(text).Length;
            return length >= Shortest && length <= Longest
                ? (long)length.TotalMilliseconds
                : throw refusal($"{UserText.Quote(text)} is not possible; use 1min to 365d");
        }
        catch (FormatException e)
        {
            throw refusal(e.Message.TrimEnd('.'));
        }
    }

    private static CliException Wrong(string sentence) => new(sentence, CliException.WrongUsage);
}
