using Redoubt.Protocol;
using Redoubt.Simulation.Machine;
using Redoubt.Simulation.Volume;

namespace Redoubt.Simulation.Branches;

/// <summary>The parts of a schedule that branches share with their root.</summary>
internal sealed record World(
    VolumeShape Shape, SimulatedTime Time, SimulatedNetwork Network, Random Random, StorageNodes Processes, Issuer Issuer,
    Action<string>? Trace)
{
    public void Say(string what) => Trace?.Invoke($"{Time.Now.TotalSeconds:00.0000} {what}");

    /// <summary>Fails the schedule with the given message unless the condition holds.</summary>
    public void Require(bool condition, string promise)
    {
        if (!condition)
        {
            Processes.Violated(promise);
        }
    }
}
