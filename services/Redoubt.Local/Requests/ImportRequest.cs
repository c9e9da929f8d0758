using Redoubt.Control.Imports;

namespace Redoubt.Local.Requests;

/// <summary>What the command line asks the supervisor about an import or export.</summary>
/// <param name="Verb">What is to be done.</param>
/// <param name="Order">Of Begin: all of it. Of Steer: its goal, request, reverse and address. Of Forget: its id.</param>
/// <param name="Uri">Of Begin, with the password.</param>
/// <param name="IfRequest">Of Steer: nothing changes unless this is the present request.</param>
internal sealed record ImportRequest(ImportVerb Verb, ImportOrder? Order = null, string? Uri = null, string? IfRequest = null);
