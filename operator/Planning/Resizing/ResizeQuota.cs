using System.Globalization;
using k8s.Models;

namespace Redoubt.Operator.Planning.Resizing;

/// <summary>Tracks, on a claim, the four resizes in 24 hours that Amazon EBS allows a volume (docs/decisions/0256).</summary>
internal sealed class ResizeQuota(V1PersistentVolumeClaim claim, DateTime now)
{
    /// <summary>The annotation with the times of a claim's recent resizes, in RFC 3339 and separated by spaces.</summary>
    private const string Annotation = "redoubt.dev/resized-at-v1";
    private const int Changes = 4;
    private const decimal LeastStep = 10L << 30;

    private static readonly string[] Provisioners = ["ebs.csi.aws.com", "ebs.csi.eks.amazonaws.com", "kubernetes.io/aws-ebs"];
    private static readonly TimeSpan Window = TimeSpan.FromHours(24);

    /// <summary>Times are rounded up to it. A refused claim that differed in each plan would be tried again without a pause.</summary>
    private static readonly TimeSpan Precision = TimeSpan.FromMinutes(10);

    private readonly List<DateTime> _times =
        [.. (claim.Metadata.Annotation(Annotation) ?? "").Split(' ').Select(Parse).Where(at => now - at < Window).Order()];

    public int Left => Math.Max(0, Changes - _times.Count);

    /// <summary>When <see cref="Left"/> grows.</summary>
    public DateTime RenewsAt => _times.TakeLast(Changes).FirstOrDefault(now) + Window;

    /// <returns>The claim's quota, or null if its provider has none.</returns>
    public static ResizeQuota? Of(PlanDraft draft, V1PersistentVolumeClaim claim) =>
        draft.Snapshot.StorageClasses.Any(s => s.Name() == claim.Spec.StorageClassName && Provisioners.Contains(s.Provisioner))
            ? new ResizeQuota(claim, draft.Snapshot.Now)
            : null;

    /// <summary>
    /// The bytes that the next change adds at least. They should last until the quota renews. But a volume cannot shrink and most loads
    /// end early, so the fill rate is trusted further with each change.
    /// </summary>
    public decimal Step(decimal size, double? bytesPerSecond)
    {
        decimal needed = (decimal)((bytesPerSecond ?? 0) * (RenewsAt - now).TotalSeconds);
        return Math.Max(LeastStep, _times.Count switch
        {
            0 => 0,
            1 => Math.Clamp(needed, size / 2, size),
            _ => Math.Clamp(needed, size, 3 * size),
        });
    }

    /// <summary>Writes the record on a claim that is about to be applied.</summary>
    public void Record(V1PersistentVolumeClaim wanted, bool isChange)
    {
        List<DateTime> times = isChange ? [.. _times, now.AddTicks(Precision.Ticks - (now.Ticks % Precision.Ticks))] : _times;
        if (times.Count > 0)
        {
            wanted.SetAnnotation(Annotation, string.Join(' ', times.Select(at => $"{at:s}Z")));
        }
    }

    /// <summary>An invalid time counts as long ago: EBS then enforces its quota alone.</summary>
    private static DateTime Parse(string text) =>
        DateTime.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal, out var at) ? at : DateTime.MinValue;
}
