namespace Redoubt.Gateway.Hba;

/// <summary>How the gateway authenticates a client.</summary>
internal enum LoginMethod
{
    /// <summary>The client needs no password.</summary>
    Trust,

    /// <summary>The gateway is the SCRAM server.</summary>
    Scram,

    /// <summary>PostgreSQL asks for the password, and the gateway passes request and answer on.</summary>
    Relayed,
}
