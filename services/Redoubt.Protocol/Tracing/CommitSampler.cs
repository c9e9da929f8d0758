using System.Globalization;
using Redoubt.Wal;

namespace Redoubt.Protocol.Tracing;

/// <summary>
/// Chooses the commits that are traced. It goes by the transaction ID alone, so all processes choose the same ones without a message
/// (docs/decisions/0297). The default value chooses none.
/// </summary>
/// <param name="Threshold">A commit is traced if its <see cref="RankOf"/> is lower; from 0 to <see cref="Ranks"/>.</param>
internal readonly record struct CommitSampler(int Threshold)
{
    public const int RankBits = 30;
    public const int Ranks = 1 << RankBits;

    // XLOG_XACT_OPMASK and XLOG_XACT_COMMIT in access/xact.h.
    private const byte OperationMask = 0x70;
    private const byte Commit = 0;

    public bool IsOn => Threshold > 0;

    /// <summary>Takes the share from OpenTelemetry's variables, with its defaults. It is for a process that has an exporter.</summary>
    public static CommitSampler Read(Func<string, string?> variable)
    {
        if (bool.TryParse(variable("OTEL_SDK_DISABLED"), out bool isDisabled) && isDisabled)
        {
            return default;
        }

        bool hasRatio = double.TryParse(variable("OTEL_TRACES_SAMPLER_ARG"), CultureInfo.InvariantCulture, out double ratio);
        return variable("OTEL_TRACES_SAMPLER")?.ToLowerInvariant() switch
        {
            "always_off" or "parentbased_always_off" => default,
            "traceidratio" or "parentbased_traceidratio" when hasRatio && ratio is >= 0 and <= 1 => new((int)(ratio * Ranks)),
            _ => new(Ranks),
        };
    }

    /// <summary>Spreads consecutive IDs evenly, by Fibonacci hashing. pgshim's state/traces.c computes the same.</summary>
    public static int RankOf(uint xid) => (int)(unchecked(xid * 2654435761u) >> (32 - RankBits));

    /// <summary>Whether an entry is the commit record of a traced transaction. COMMIT PREPARED is never traced.</summary>
    public bool Samples(LogEntryKind kind, ReadOnlySpan<byte> body, out uint xid)
    {
        xid = 0;
        var record = new WalRecord(default, default, body);
        if (kind != LogEntryKind.WalRecord || body.Length < WalRecord.HeaderLength
            || record.Rmgr != RmgrId.Transaction || (record.Info & OperationMask) != Commit)
        {
            return false;
        }

        xid = record.Xid;
        return RankOf(xid) < Threshold;
    }
}
