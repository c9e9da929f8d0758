namespace Redoubt.Gateway.Sessions.State;

/// <summary>Why a session cannot move.</summary>
/// <param name="Reason">Completes the sentence "The session cannot move because".</param>
/// <param name="IsLasting">Whether waiting a few seconds for it to go is pointless.</param>
internal sealed record Obstacle(string Reason, bool IsLasting)
{
    public static readonly Obstacle Replication = new("it is a replication connection", true);
    public static readonly Obstacle RelayedLogin = new("its authentication method cannot be repeated without the client", true);
    public static readonly Obstacle NoList = new("the server does not list its settings", true);
    public static readonly Obstacle Unreadable = new("its state could not be read", false);
    public static readonly Obstacle TooLarge = new("its settings and prepared statements are too large", false);
    public static readonly Obstacle Busy = new("a transaction or a statement was under way", false);
    public static readonly Obstacle Unsaved = new("the server stopped before its state was saved", false);

    /// <summary>The obstacle that pgshim's session.c names with a word, and sometimes with a name.</summary>
    public static Obstacle Named(string word, string? name) => word switch
    {
        "off" => new("redoubt.session_moves is off", true),
        "listen" => new("it listens for notifications", true),
        "library" => new("it has run LOAD", true),
        "seed" => new("it has set the seed of random()", true),
        "extension" => new($"it has used \"{name}\", which may keep state and is not in redoubt.stateless_libraries", true),
        "dblink" => new("it has a dblink connection", false),
        "slot" => new("it has a temporary replication slot", false),
        "backup" => new("it has begun a base backup", false),
        "origin" => new("it has set up a replication origin", false),
        "temporary" => new("it has temporary objects", false),
        "lock" => new("it holds an advisory lock", false),
        "cursor" => new("it has a WITH HOLD cursor", false),
        "privileged" => new("it has a setting that its role may not read or set", false),
        "statement" => new("the settings under which one of its statements was prepared are unknown", false),
        "size" => TooLarge,
        _ => Unreadable,
    };
}
