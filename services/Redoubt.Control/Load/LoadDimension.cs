namespace Redoubt.Control.Load;

/// <summary>What the load is split by.</summary>
public enum LoadDimension
{
    Wait,

    /// <summary>Their statement, without its literals.</summary>
    Query,

    /// <summary>The role that logged in.</summary>
    User,

    Application,
}
