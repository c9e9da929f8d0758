namespace Redoubt.Simulation.Pools;

/// <summary>A node of a simulated pool. Its tenants are the processes, of any volume, that have its address.</summary>
internal sealed class PoolMachine(int number)
{
    public const int Zones = 3;

    public string Address { get; } = $"http://node-{number}";

    public string Zone { get; } = ZoneOf(number);

    /// <summary>It gets no copy, and its copies shall leave.</summary>
    public bool IsDraining { get; set; }

    /// <summary>Its disk is gone, and none of its tenants starts again.</summary>
    public bool IsLost { get; set; }

    public bool IsOutdated { get; set; }

    public static string ZoneOf(int number) => $"zone-{number % Zones}";
}
