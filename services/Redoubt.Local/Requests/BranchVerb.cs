using System.Text.Json.Serialization;

namespace Redoubt.Local.Requests;

/// <summary>The kinds of <see cref="BranchRequest"/>.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<BranchVerb>))]
internal enum BranchVerb
{
    Create,
    List,

    /// <summary>One branch as the supervisor knows it, which needs no quorum.</summary>
    Show,

    /// <summary>Starts or wakes its compute, and answers when that is ready.</summary>
    Start,
    Update,
    Reset,
    Delete,

    /// <summary>Closes the branch to clients, and writes the files of a cluster that copies it.</summary>
    BeginDetach,

    /// <summary>That cluster has all pages: the branch is deleted.</summary>
    EndDetach,

    /// <summary>That cluster is destroyed: the branch opens again.</summary>
    AbortDetach,
}
