using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Redoubt.Control.Values;
using Redoubt.Gateway.Wire;
using Redoubt.Postgres.Wire;
using Redoubt.Protocol.Tracing;

namespace Redoubt.Gateway.Startup;

/// <summary>A client's StartupMessage, read as <c>ProcessStartupPacket</c> does (tcop/backend_startup.c).</summary>
/// <remarks>The encoding of parameters is unknown, so they are handled as Latin-1, which keeps every byte.</remarks>
internal sealed class StartupPacket
{
    /// <summary><c>NAMEDATALEN</c> - 1, pg_config_manual.h.</summary>
    private const int MaxNameBytes = 63;

    // pgshim must see this setting before any of the client's. It goes at the start of "options", which PostgreSQL applies first.
    private const string PooledOption = "-c redoubt.pooled=on ";

    // The packet for PostgreSQL, without its length, its "options" and its terminator.
    private readonly byte[] _forBackend;
    private readonly string _options;

    private StartupPacket(byte[] forBackend, string options) => (_forBackend, _options) = (forBackend, options);

    /// <summary>The version that the gateway speaks with the client.</summary>
    public required int Protocol { get; init; }

    public required string User { get; init; }

    /// <summary>The user name as the client sent it: neither decoded nor truncated, and with any suffix that selects a branch.</summary>
    public required string SentUser { get; init; }

    public required string Database { get; init; }

    public required ReplicationMode Replication { get; init; }

    /// <summary>The value of <c>redoubt.branch</c>; null without one.</summary>
    public required string? Branch { get; init; }

    /// <summary>The value of <c>redoubt.cluster</c>; null without one.</summary>
    public required string? Cluster { get; init; }

    /// <summary>The NegotiateProtocolVersion that the client must get first; null when it asked for nothing unknown.</summary>
    public required byte[]? Negotiation { get; init; }

    /// <summary>The packet for PostgreSQL. It names user, database and replication once, exactly as the gateway has judged them.</summary>
    public byte[] ForBackend => Build(firstOptions: "");

    /// <summary>Whether the next backend is asked to be one of a pool.</summary>
    public bool IsPooled { get; set; }

    /// <summary>The <see cref="SessionId"/> that the next backend is asked to take; null for none.</summary>
    public int? Id { get; set; }

    /// <param name="selected">The parts of a user name such as ROLE.BRANCH; null if the user name is only a role.</param>
    /// <exception cref="RefusedException">It is no valid packet.</exception>
    public static StartupPacket Parse(int version, ReadOnlySpan<byte> body, BranchUser? selected = null)
    {
        RequireMajorVersion(version);
        string user = "", database = "", options = "";
        bool walSender = false, logical = false;
        List<string> extensions = [], branches = [], clusters = [];
        List<(string Name, string Value)> others = [];
        foreach (var (name, value) in Split(body))
        {
            switch (name)
            {
                case "user":
                    user = value;
                    break;
                case "database":
                    database = value;
                    break;
                case "options":
                    // The last one counts, as in PostgreSQL, but a branch in an earlier one is not dropped.
                    options = BranchOption.Remove(value, branches, clusters);
                    break;
                case "replication":
                    logical |= value == "database";
                    walSender = value == "database" || ParseReplication(value);
                    break;
                case var _ when name.StartsWith("_pq_.", StringComparison.Ordinal):
                    BranchOption.RefuseMistyped(name, value);
                    extensions.Add(name);
                    break;
                case var _ when name.Equals(BranchOption.Name, StringComparison.OrdinalIgnoreCase):
                    branches.Add(value);
                    break;
                case var _ when name.Equals(ClusterOption.Name, StringComparison.OrdinalIgnoreCase):
                    clusters.Add(value);
                    break;
                default:
                    BranchOption.RefuseMistyped(name, value);
                    others.Add((name, value));
                    break;
            }
        }

        string sentUser = user;
        if (selected is not null)
        {
            // A client that names no database gets the whole user name as its database from libpq, so the suffix is removed there too.
            database = database == user ? selected.Role : database;
            user = selected.Role;
            branches.Add(selected.Branch);
            clusters.AddRange(selected.Cluster is { } cluster ? [cluster] : []);
        }

        if (user.Length == 0)
        {
            throw new RefusedException(SqlStates.InvalidAuthorization, "no PostgreSQL user name specified in startup packet");
        }

        database = DecodeName(database.Length == 0 ? user : database);
        user = DecodeName(user);
        int protocol = Math.Min(version, RequestCodes.Protocol32);
        var packet = new MessageBuilder().Int32(protocol).Text("user").Text(user).Text("database").Text(database);
        if (walSender)
        {
            packet.Text("replication").Text(logical ? "database" : "true");
        }

        others.ForEach(other => packet.Text(Encoding.Latin1.GetBytes(other.Name)).Text(Encoding.Latin1.GetBytes(other.Value)));
        var replication = logical ? ReplicationMode.Logical : ReplicationMode.Physical;
        return new StartupPacket(packet.ToArray()[sizeof(int)..], options)
        {
            Protocol = protocol,
            User = user,
            SentUser = sentUser,
            Database = database,
            Replication = walSender ? replication : ReplicationMode.None,
            Branch = SingleValue(branches, "branch"),
            Cluster = SingleValue(clusters, "cluster"),
            Negotiation = version == protocol && extensions.Count == 0 ? null : Negotiate(protocol, extensions),
        };
    }

    /// <summary>As <see cref="ForBackend"/>, and asks pgshim to report the sampled commits (state/traces.c).</summary>
    public byte[] ForTracedBackend(CommitSampler sampler) =>
        Build(string.Create(CultureInfo.InvariantCulture, $"-c redoubt.trace_commits={sampler.Threshold} "));

    private byte[] Build(string firstOptions)
    {
        var packet = new MessageBuilder().Bytes(_forBackend);
        if (firstOptions + (IsPooled ? PooledOption : "") + _options is { Length: > 0 } options)
        {
            packet.Text("options").Text(Encoding.Latin1.GetBytes(options));
        }

        if (Id is { } id)
        {
            packet.Text(SessionId.Parameter).Text(id.ToString(CultureInfo.InvariantCulture));
        }

        return packet.Byte('\0').ToArray();
    }

    private static void RequireMajorVersion(int version)
    {
        int major = version >>> 16;
        if (major == 3)
        {
            return;
        }

        string message = $"unsupported frontend protocol {major}.{version & 0xFFFF}: server supports 3.0 to 3.2";
        throw new RefusedException(SqlStates.FeatureNotSupported, message)
        {
            // An older client reads an error as plain text.
            Response = major < 3
                ? Encoding.ASCII.GetBytes($"EFATAL:  {message}\n\0")
                : ErrorResponse.Fatal(SqlStates.FeatureNotSupported, message),
        };
    }

    private static List<(string Name, string Value)> Split(ReadOnlySpan<byte> body)
    {
        List<(string, string)> parameters = [];
        while (body.IndexOf((byte)0) is > 0 and var nameEnd && body[(nameEnd + 1)..].IndexOf((byte)0) is >= 0 and var valueLength)
        {
            parameters.Add((Encoding.Latin1.GetString(body[..nameEnd]), Encoding.Latin1.GetString(body.Slice(nameEnd + 1, valueLength))));
            body = body[(nameEnd + valueLength + 2)..];
        }

        return body is [0]
            ? parameters
            : throw new RefusedException(SqlStates.ProtocolViolation, "invalid startup packet layout: expected terminator as last byte");
    }

    /// <summary>Parses a Boolean as <c>parse_bool</c> does (utils/adt/bool.c): any unambiguous prefix counts.</summary>
    private static bool ParseReplication(string value)
    {
        bool Abbreviates(params string[] words) => words.Any(word => word.StartsWith(value, StringComparison.OrdinalIgnoreCase));
        bool on = Abbreviates("true", "yes", "on", "1");
        return on != Abbreviates("false", "no", "off", "0")
            ? on
            : throw new RefusedException(
                SqlStates.InvalidParameterValue, $"invalid value for parameter \"replication\": {UserText.Quote(value)}");
    }

    private static string DecodeName(string name)
    {
        byte[] bytes = Encoding.Latin1.GetBytes(name[..Math.Min(name.Length, MaxNameBytes)]);
        return Utf8.IsValid(bytes)
            ? Encoding.UTF8.GetString(bytes)
            : throw new RefusedException(
                SqlStates.InvalidAuthorization, "the gateway needs user and database names whose first 63 bytes are valid UTF-8");
    }

    private static string? SingleValue(List<string> values, string kind) => values.Distinct(StringComparer.Ordinal).ToArray() switch
    {
        [] => null,
        [{ Length: > 0 } value] => Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(value)),
        [_] => throw new RefusedException(SqlStates.InvalidParameterValue, $"redoubt.{kind} is empty; name a {kind} or omit it"),
        _ => throw new RefusedException(SqlStates.InvalidParameterValue, $"redoubt.{kind} has different values; give it once"),
    };

    private static byte[] Negotiate(int protocol, List<string> extensions)
    {
        var message = new MessageBuilder('v').Int32(protocol).Int32(extensions.Count);
        extensions.ForEach(name => message.Text(Encoding.Latin1.GetBytes(name)));
        return message.ToArray();
    }
}
