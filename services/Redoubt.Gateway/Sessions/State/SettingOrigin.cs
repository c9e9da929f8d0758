namespace Redoubt.Gateway.Sessions.State;

/// <summary>Where a setting's value comes from. The numbers are the letters of pgshim's session.c.</summary>
internal enum SettingOrigin
{
    /// <summary><c>SET</c> or <c>set_config</c>.</summary>
    Session = 's',

    /// <summary>The startup packet, <c>ALTER ROLE</c> or <c>ALTER DATABASE</c>: fixed at the login.</summary>
    Login = 'd',

    /// <summary>The server's configuration, whose changes reach every session.</summary>
    Server = 'f',

    /// <summary>A placeholder that was set and reset: it exists, and is empty.</summary>
    Reset = 'e',
}
