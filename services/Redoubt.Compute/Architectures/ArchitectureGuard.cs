using Redoubt.Compute.Cache;
using Redoubt.Compute.Configuration;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Postgres;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Architectures;

/// <summary>Keeps PostgreSQL 17 from running on data that another CPU architecture has written (docs/decisions/0254).</summary>
internal sealed class ArchitectureGuard(ComputeOptions options)
{
    private readonly byte[] _own = ArchitectureRecord.Encode(options.Architecture);

    /// <summary>The architecture that has written the volume; null if it is unknown, or does not matter for this major version.</summary>
    public string? Written { get; private set; }

    private bool Matters => CpuArchitecture.Matters((int)options.PgVersion);

    /// <summary>The architecture of a volume of PostgreSQL 17; null: nothing shows it.</summary>
    public static async Task<string?> FindAsync(BootstrapData data, PageFetcher fetcher, CancellationToken cancellation) =>
        ArchitectureRecord.Find(data.Files)
        ?? await Task.Run(() => InitDbArchitecture.Find(data, fetcher), cancellation).ConfigureAwait(false);

    /// <summary>Records this architecture in a new volume.</summary>
    public void AddTo(Importer importer)
    {
        if (Matters)
        {
            importer.AddFile(ArchitectureRecord.Path, _own);
        }
    }

    /// <summary>Checks that this machine may run the volume. Call it before PostgreSQL starts.</summary>
    /// <exception cref="ConfigurationException">The volume needs another architecture.</exception>
    public async Task CheckAsync(BootstrapData data, PageFetcher fetcher, ILogger logger, CancellationToken cancellation)
    {
        if (Matters)
        {
            Check(await FindAsync(data, fetcher, cancellation).ConfigureAwait(false), logger);
        }
    }

    public void Check(string? written, ILogger logger)
    {
        Written = written;
        if (written is null || written == options.Architecture)
        {
            return;
        }

        if (!options.AllowsAnyArchitecture)
        {
            throw new ConfigurationException(CpuArchitecture.Refusal(written));
        }

        logger.Warn($"Data from {written} now runs on {options.Architecture}: REINDEX every trigram index, or it will miss rows");
    }

    /// <summary>After the check, returns the record that a primary must append to the log; null if none is due.</summary>
    public MadeRecord? Advance(BootstrapData data, ControlState control)
    {
        // If the volume's architecture is unknown, this machine's is recorded only when the user has allowed any architecture.
        bool isKnown = Written is not null || options.AllowsAnyArchitecture;
        if (!Matters || !isKnown || ArchitectureRecord.Find(data.Files) == options.Architecture)
        {
            return null;
        }

        Written = options.Architecture;
        return KeptFile.Here(control, ArchitectureRecord.Path, _own);
    }

    /// <summary>Whether a replica must stop before a record, because another architecture writes from there on.</summary>
    public bool Forbids(in WalRecord record) =>
        KeptFile.Sets(record, ArchitectureRecord.Path, out var contents) && !contents.SequenceEqual(_own) && !options.AllowsAnyArchitecture;
}
