namespace Redoubt.Postgres.Wire;

/// <summary>The kinds of the message Authentication (<c>AUTH_REQ_*</c>, libpq/protocol.h).</summary>
internal static class AuthenticationCodes
{
    public const int Ok = 0;
    public const int Password = 3;
    public const int Md5 = 5;
    public const int Sasl = 10;
    public const int SaslContinue = 11;
    public const int SaslFinal = 12;
}
