using Redoubt.Protocol;

namespace Redoubt.Archive;

/// <summary>Log frames one behind the other, as a piece of log holds them.</summary>
public static class LogFrames
{
    /// <summary>Each frame, checked.</summary>
    /// <exception cref="LogFrameException">They end in the middle of one, or one is damaged.</exception>
    public static IEnumerable<ReadOnlyMemory<byte>> Split(ReadOnlyMemory<byte> frames)
    {
        while (frames.Length > 0)
        {
            int length = LogFrame.Parse(frames.Span).Bytes.Length;
            yield return frames[..length];
            frames = frames[length..];
        }
    }

    /// <summary>The frames that have entries between two ends of entries; the first and the last may have more.</summary>
    /// <exception cref="LogFrameException">One is damaged.</exception>
    public static ReadOnlyMemory<byte> Between(ReadOnlyMemory<byte> frames, ulong from, ulong to)
    {
        int start = 0, end = 0;
        foreach (var bytes in Split(frames))
        {
            var frame = LogFrame.Checked(bytes.Span);
            if (frame.PrevEnd.Value >= to)
            {
                break;
            }

            end += bytes.Length;
            start = frame.End.Value <= from ? end : start;
        }

        return frames[start..end];
    }
}
