namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>How far a server's WAL is flushed, as one backend has reported. Sessions keep it after that backend has gone.</summary>
/// <param name="generation">That of pgshim's state/unlogged.c. The same one means that no crash or failover lies between.</param>
internal sealed class FlushedWal(string generation)
{
    public string Generation => generation;

    /// <summary>An LSN.</summary>
    public long End { get; set; }
}
