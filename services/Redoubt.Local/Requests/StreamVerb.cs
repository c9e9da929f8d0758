using System.Text.Json.Serialization;

namespace Redoubt.Local.Requests;

/// <summary>What a <see cref="StreamRequest"/> asks for.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<StreamVerb>))]
internal enum StreamVerb
{
    List,

    /// <summary>Refuse what <see cref="Create"/> would refuse, and say whether it would restart PostgreSQL. Nothing changes.</summary>
    Check,

    /// <summary>Store a stream and start its processes.</summary>
    Create,

    /// <summary>Change a stream and restart its process.</summary>
    Update,

    /// <summary>Begin to delete a stream; it is listed until that is done.</summary>
    Delete,
}
