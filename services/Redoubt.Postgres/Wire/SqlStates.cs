namespace Redoubt.Postgres.Wire;

/// <summary>Error codes, from utils/errcodes.h.</summary>
internal static class SqlStates
{
    public const string ConnectionRejected = "08004";
    public const string ProtocolViolation = "08P01";
    public const string FeatureNotSupported = "0A000";
    public const string InvalidParameterValue = "22023";
    public const string InvalidAuthorization = "28000";
    public const string InvalidPassword = "28P01";
    public const string TooManyConnections = "53300";
    public const string AdminShutdown = "57P01";
    public const string CrashShutdown = "57P02";
    public const string CannotConnectNow = "57P03";
}
