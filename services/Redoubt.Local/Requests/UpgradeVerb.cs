namespace Redoubt.Local.Requests;

/// <summary>What an <see cref="UpgradeRequest"/> asks for.</summary>
internal enum UpgradeVerb
{
    /// <summary>Begins an upgrade or a rehearsal, or joins the same one. It goes on when the command is killed.</summary>
    Start,

    /// <summary>Waits for its next lines or its end.</summary>
    Follow,

    /// <summary>Abandons it, unless the cluster has the new version already.</summary>
    Cancel,

    /// <summary>Closes the primary to all clients if a rollback loses no commit. Otherwise it goes on serving.</summary>
    CloseForRollback,
}
