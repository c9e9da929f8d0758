namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>How far a server's WAL is flushed, as one backend has reported. Sessions keep it after that backend has gone.</summary>
/// <param name="generation">From pgshim's state/unlogged.c. Equal generations mean that no crash or failover lies between.</param>
internal sealed class FlushedWal(string generation)
{
    public string Generation => generation;

    /// <summary>The LSN up to which the WAL is flushed.</summary>
    public long End { get; set; }
}
