namespace Redoubt.Storage.Chain;

/// <summary>Compresses log runs in memory by delta encoding, from 56 bytes to about 8 each. Immutable.</summary>
internal sealed class PackedRuns
{
    private const int Fields = 8;
    private const int LongestRun = 1 + (Fields * 10);
    private readonly byte[] _bytes;
    private readonly int _count;

    /// <param name="runs">At least one run. The buffer is on the stack, so there must be few.</param>
    public PackedRuns(ReadOnlySpan<LogRun> runs)
    {
        Span<byte> bytes = stackalloc byte[runs.Length * LongestRun];
        var before = default(LogRun);
        int at = 0;
        Epoch = runs[0].Epoch;
        foreach (var run in runs)
        {
            at += Write(before, run, bytes[at..]);
            Epoch = run.Epoch == Epoch ? Epoch : null;
            before = run;
        }

        _bytes = bytes[..at].ToArray();
        _count = runs.Length;
        LastTo = before.To;
    }

    public ulong LastTo { get; }

    /// <summary>The epoch that all runs share; null: they differ.</summary>
    public ulong? Epoch { get; }

    public LogRun[] Unpack()
    {
        var runs = new LogRun[_count];
        Span<ulong> fields = stackalloc ulong[Fields];
        var before = default(LogRun);
        for (int i = 0, at = 0; i < runs.Length; i++)
        {
            int present = _bytes[at++];
            for (int field = 0; field < Fields; field++)
            {
                fields[field] = (present & (1 << field)) == 0 ? 0 : Read(ref at);
            }

            unchecked
            {
                ulong from = before.To + fields[0], to = from + fields[1], recordEnd = to - fields[2];
                var address = new LogAddress(
                    before.At.File + fields[5], before.At.Offset + before.At.Length + (int)fields[6], (int)(fields[1] + fields[7]));
                runs[i] = before = new LogRun(from, new ChainEnd(to, recordEnd - fields[3], recordEnd), before.Epoch + fields[4], address);
            }
        }

        return runs;
    }

    /// <summary>A byte with a bit for each difference that is not 0, then those as zigzag varints.</summary>
    private static int Write(in LogRun before, in LogRun run, Span<byte> bytes)
    {
        unchecked
        {
            ReadOnlySpan<ulong> fields =
            [
                run.From - before.To, run.To - run.From, run.To - run.End.RecordEnd, run.End.RecordEnd - run.End.RecordStart,
                run.Epoch - before.Epoch, run.At.File - before.At.File, (ulong)(run.At.Offset - before.At.Offset - before.At.Length),
                (ulong)run.At.Length - (run.To - run.From),
            ];
            int at = 1, present = 0;
            for (int field = 0; field < Fields; field++)
            {
                for (ulong rest = (fields[field] << 1) ^ (ulong)((long)fields[field] >> 63); rest != 0; rest >>= 7)
                {
                    present |= 1 << field;
                    bytes[at++] = (byte)(rest < 0x80 ? rest : rest | 0x80);
                }
            }

            bytes[0] = (byte)present;
            return at;
        }
    }

    private ulong Read(ref int at)
    {
        ulong zigzag = 0;
        for (int shift = 0; ; shift += 7)
        {
            byte next = _bytes[at++];
            zigzag |= (next & 0x7FUL) << shift;
            if (next < 0x80)
            {
                return (zigzag >> 1) ^ unchecked(0 - (zigzag & 1));
            }
        }
    }
}
