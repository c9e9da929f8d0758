namespace Redoubt.Control.Load;

/// <summary>What the load is split by.</summary>
public enum LoadDimension
{
    /// <summary>What the sessions waited for.</summary>
    Wait,

    /// <summary>Their statement, without its literals.</summary>
    Query,

    /// <summary>The role that logged in.</summary>
    User,

    /// <summary>Their <c>application_name</c>.</summary>
    Application,
}
