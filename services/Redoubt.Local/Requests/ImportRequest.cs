using Redoubt.Control.Imports;

namespace Redoubt.Local.Requests;

/// <summary>What the command line asks the supervisor about an import or export.</summary>
/// <param name="Order">Begin uses all of it, Steer its goal, request, reverse and address, and Forget its id.</param>
/// <param name="Uri">For Begin; it includes the password.</param>
/// <param name="IfRequest">For Steer: nothing changes unless this is the present request.</param>
internal sealed record ImportRequest(ImportVerb Verb, ImportOrder? Order = null, string? Uri = null, string? IfRequest = null);
