namespace Redoubt.Load.Samples;

/// <summary>Sessions that did the same.</summary>
/// <param name="Second">Of the minute; 0 once the seconds are added up.</param>
/// <param name="Application">Their <c>application_name</c>.</param>
/// <param name="Count">Sessions times seconds.</param>
public readonly record struct Activity(int Second, Term Wait, Term Query, Term User, Term Application, int Count);
