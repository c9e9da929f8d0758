using Redoubt.Control.Streams;

namespace Redoubt.WebConsole.Model;

/// <summary>A table of a change stream.</summary>
/// <param name="Name">As in SQL.</param>
/// <param name="State">One of <see cref="StreamTableStates"/>.</param>
public sealed record StreamTableView(string Name, string State, string? Message);
