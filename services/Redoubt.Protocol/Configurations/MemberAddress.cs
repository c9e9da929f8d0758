using Redoubt.Protocol.V1;

namespace Redoubt.Protocol.Configurations;

/// <summary>
/// Where a caller reaches a copy: at the configured address, until a configuration names another. Not thread-safe. A wrong address
/// costs a vote and never falsifies one, because votes count by disk id.
/// </summary>
/// <param name="configured">Its address in <c>REDOUBT_SEGMENTS</c>.</param>
public sealed class MemberAddress(int copy, string configured)
{
    private ulong _generation;

    /// <summary>Scheme, host and port.</summary>
    public string Current { get; private set; } = configured;

    /// <summary>Takes the address of the copy's member. A disk that is only in the next set is not called yet.</summary>
    /// <returns>True when <see cref="Current"/> has changed.</returns>
    public bool Follow(VolumeConfiguration? configuration)
    {
        if (configuration is null || configuration.Generation < _generation || configuration.Members[copy].Address.Length == 0)
        {
            return false;
        }

        string before = Current;
        _generation = configuration.Generation;
        Current = configuration.Members[copy].Address;
        return Current != before;
    }
}
