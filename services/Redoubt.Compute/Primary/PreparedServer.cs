using Redoubt.Compute.Postgres;
using Redoubt.Compute.Shipping;

namespace Redoubt.Compute.Primary;

/// <summary>The parts of a run after its bootstrap. Every kind of start begins with them.</summary>
/// <param name="Start">The state that PostgreSQL starts from.</param>
/// <param name="Commits">Already waits for PostgreSQL's first record.</param>
/// <param name="Postmaster">Not launched at first.</param>
/// <param name="Background">Tasks that end when PostgreSQL's shutdown begins.</param>
internal sealed record PreparedServer(
    RunVolume Volume, BootstrapResult Start, CommitPath Commits, Postmaster Postmaster, BackgroundTasks Background)
{
    public VolumeWriter Writer => Volume.Writer;

    public PostgresServer Process => Postmaster.Server;
}
