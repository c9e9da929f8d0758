namespace Redoubt.Storage.Hosting;

/// <summary>Counts connections that are closed before they are served, and says so now and then: whoever knocks cannot fill the log.</summary>
internal sealed class Refusals(NodeMetrics metrics, ILogger logger)
{
    /// <summary>It did not say who it is in time.</summary>
    public const string Silent = "silent";

    /// <summary>It had not said who it is, and others needed its place.</summary>
    public const string Crowded = "crowded";

    /// <summary>What it sent is no hello.</summary>
    public const string Malformed = "malformed";

    /// <summary>It speaks without TLS.</summary>
    public const string Plain = "plain";

    /// <summary>Its certificate is missing, or not one that this process believes, or the handshake failed.</summary>
    public const string Certificate = "certificate";

    /// <summary>As many connections as may be are served.</summary>
    public const string Full = "full";

    /// <summary>There is no thread for it.</summary>
    public const string Thread = "thread";

    /// <summary>The process stops, or a drill has partitioned it off.</summary>
    public const string Stopping = "stopping";

    private const int SayEveryMs = 10_000;
    private readonly Lock _lock = new();
    private long _saidAt = -SayEveryMs;
    private int _unsaid;

    /// <summary>Why the last one was refused, for people.</summary>
    public string Last { get; private set; } = "";

    /// <summary>Counts one.</summary>
    /// <param name="reason">One of the constants.</param>
    /// <param name="why">More about this one, for people.</param>
    public void Add(string reason, string? why = null)
    {
        metrics.Refused(reason);
        int count;
        lock (_lock)
        {
            _unsaid++;
            Last = why ?? Sentence(reason);
            long now = Environment.TickCount64;
            if (now - _saidAt < SayEveryMs)
            {
                return;
            }

            _saidAt = now;
            count = _unsaid;
            _unsaid = 0;
        }

        logger.ConnectionsRefused(count, why ?? Sentence(reason));
    }

    /// <summary>For people.</summary>
    public static string Sentence(string reason) => reason switch
    {
        Silent => "it did not authenticate in time",
        Crowded => "too many connections were unauthenticated",
        Malformed => "it sent an invalid stream header",
        Plain => "it does not use TLS",
        Certificate => "its TLS handshake failed",
        Full => "the limit of REDOUBT_MAX_CONNECTIONS is reached",
        Thread => "no thread could be started for it",
        _ => "this process is stopping",
    };
}
