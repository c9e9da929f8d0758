namespace Redoubt.Gateway.Login;

/// <summary>A client has left, or stayed silent, when it was asked for its credentials.</summary>
internal sealed class ClientLostException(bool timedOut) : Exception("the client did not answer an authentication request")
{
    public bool TimedOut => timedOut;
}
