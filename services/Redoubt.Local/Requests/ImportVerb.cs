namespace Redoubt.Local.Requests;

/// <summary>What an <see cref="ImportRequest"/> asks for. The supervisor answers at once, and the command polls.</summary>
internal enum ImportVerb
{
    Show,

    /// <summary>Orders a check, an import or an export. One that is under way with the same server gets the new URI instead.</summary>
    Begin,

    /// <summary>Gives the order another goal.</summary>
    Steer,

    /// <summary>Asks for a verification, or joins the one that is asked for.</summary>
    Verify,

    /// <summary>Removes the order and the password. After a check or a refusal, all is as before it.</summary>
    Forget,
}
