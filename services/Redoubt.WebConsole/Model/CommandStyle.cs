namespace Redoubt.WebConsole.Model;

/// <summary>The parts from which the console builds the commands that it shows.</summary>
/// <param name="Program"><c>./redoubt</c>, <c>redoubt</c> or <c>kubectl redoubt</c>.</param>
/// <param name="Place">Unquoted words that end each command: <c>--name shop</c>, or <c>-n prod --context eu</c>.</param>
/// <param name="IsKubernetes">The verbs are the plugin's.</param>
public sealed record CommandStyle(string Program, string Cluster, IReadOnlyList<string> Place, bool IsKubernetes);
