namespace Redoubt.Load.Samples;

/// <summary>Active sessions with the same wait, statement, role and application.</summary>
/// <param name="Second">The second of the minute; 0 once the seconds are added up.</param>
/// <param name="Count">Sessions times seconds.</param>
public readonly record struct Activity(int Second, Term Wait, Term Query, Term User, Term Application, int Count);
