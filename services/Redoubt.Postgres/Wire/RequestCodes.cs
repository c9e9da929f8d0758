namespace Redoubt.Postgres.Wire;

/// <summary>What follows the length in a connection's first packet, from libpq/pqcomm.h.</summary>
internal static class RequestCodes
{
    public const int Protocol30 = 3 << 16;
    public const int Protocol32 = Protocol30 | 2;
    public const int Cancel = (1234 << 16) | 5678;
    public const int Ssl = (1234 << 16) | 5679;
    public const int GssEncryption = (1234 << 16) | 5680;

    /// <summary>Redoubt's own: a CancelRequest from another gateway, which is not forwarded again.</summary>
    public const int ForwardedCancel = (1234 << 16) | 7200;

    /// <summary>Redoubt's own: another gateway has refused a branch's client, which may try again without TLS.</summary>
    public const int RefusalNotice = (1234 << 16) | 7201;
}
