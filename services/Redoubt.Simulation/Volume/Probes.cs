namespace Redoubt.Simulation.Volume;

/// <summary>Counts the coverage goals that a schedule reaches, and injects faults at named points.</summary>
internal sealed class Probes
{
    private readonly int[] _counts = new int[Enum.GetValues<Goal>().Length];

    /// <summary>Decides on a fault at a point, with the number of the process that is there; true: it has injected one.</summary>
    public Func<Goal, int, bool>? Fault { get; set; }

    /// <summary>How often a goal was reached.</summary>
    public int this[Goal goal] => _counts[(int)goal];

    /// <summary>Counts a goal if its situation holds.</summary>
    public void Reach(Goal goal, bool holds = true) => _counts[(int)goal] += holds ? 1 : 0;

    /// <summary>A process passes a named point.</summary>
    public void Pass(Goal point, int process) => Reach(point, Fault?.Invoke(point, process) == true);
}
