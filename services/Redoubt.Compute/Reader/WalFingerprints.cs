using System.Buffers.Binary;
using System.Security.Cryptography;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Life;
using Redoubt.Compute.Replica;
using Redoubt.Compute.Volume;
using Redoubt.Control.Streams;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Reader;

/// <summary>
/// Answers <see cref="ReaderVerbs.Fingerprint"/> and <see cref="ReaderVerbs.Followed"/> (docs/decisions/0151). Both digest an entry as
/// storage sends it, which has no page headers and is the same from every copy and in every epoch.
/// </summary>
internal sealed class WalFingerprints(ComputeOptions options, IReadOnlyList<StorageProcess> storage, AgentStatus status, ILogger logger)
{
    private const int DigestBytes = 16;
    private const int SilenceMs = 10_000;
    private const int LookAgainMs = 250;
    private const int PauseMs = 10;

    /// <summary>The last record that the decoder was given. Storage is asked only if that ends before <paramref name="lsn"/>.</summary>
    /// <exception cref="OrderFailedException">No decoder runs, so what it has read may not be storage's WAL any more.</exception>
    public async Task<ReaderAnswer> FollowedAsync(Lsn lsn, CancellationToken cancellationToken) => status.Replica switch
    {
        { Follows: true, LastRecord: { } last } when last.End >= lsn => AnswerOf(last),
        { Follows: true } decoder => await ReadAsync(decoder.Volume, lsn, cancellationToken).ConfigureAwait(false),
        _ => throw new OrderFailedException("no decoder runs"),
    };

    /// <summary>The first record in storage that ends at or after <paramref name="lsn"/>; none if the WAL surely ends before.</summary>
    /// <exception cref="GoneException">Storage has trimmed it.</exception>
    /// <exception cref="OrderFailedException">Storage cannot tell.</exception>
    public async Task<ReaderAnswer> ReadAsync(Lsn lsn, CancellationToken cancellationToken)
    {
        await using var volume = new VolumeWatch(options, storage);
        return await ReadAsync(volume, lsn, cancellationToken).ConfigureAwait(false);
    }

    private async Task<ReaderAnswer> ReadAsync(VolumeWatch volume, Lsn lsn, CancellationToken cancellationToken)
    {
        // A tail begins with the record that has its position, and none has a page's header.
        var from = new Lsn(Math.Max(lsn.Value, 1) - 1);
        from = WalAddress.PageOffset(from) < WalAddress.PageHeaderLength(from) ? WalAddress.PageStart(from) : from;
        using var tail = new LogTail(volume, from, logger);
        for (long heardAt = Environment.TickCount64, lookAt = heardAt; Environment.TickCount64 - heardAt < SilenceMs;)
        {
            if (Environment.TickCount64 >= lookAt)
            {
                await volume.LookAsync(cancellationToken).ConfigureAwait(false);
                if (volume.EndsBefore(lsn))
                {
                    return new ReaderAnswer { Volume = options.Volume };
                }

                if (volume.HasLost(from))
                {
                    throw new GoneException($"storage no longer has the WAL at {lsn}");
                }

                lookAt = Environment.TickCount64 + LookAgainMs;
            }

            try
            {
                tail.Receive(PauseMs);
            }
            catch (OutdatedReplicaException e)
            {
                throw new OrderFailedException(e.Message);
            }

            for (; tail.TryTake(out var entry); heardAt = Environment.TickCount64)
            {
                if (entry.Kind.EndsRecord() && entry.End >= lsn)
                {
                    return AnswerOf(entry);
                }
            }
        }

        throw new OrderFailedException($"no copy of storage sends the WAL at {lsn}");
    }

    private ReaderAnswer AnswerOf(in TailEntry entry)
    {
        // The entry's start LSN is hashed too. For a long record the entry is only the last part, whose body does not say where it began.
        Span<byte> start = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(start, entry.Start.Value);
        string digest = Convert.ToHexStringLower(SHA256.HashData([.. start, .. entry.Body]).AsSpan(0, DigestBytes));
        return new ReaderAnswer { Volume = options.Volume, Lsn = entry.End.ToString(), Digest = digest };
    }
}
