using System.Net;

namespace Redoubt.Kubectl.Api;

/// <summary>A request that the API server refused or did not answer.</summary>
internal sealed class ApiException(string cause, HttpStatusCode? status, string? advice = null, FailureCode code = FailureCode.Failed)
    : CliException(cause, advice, code)
{
    /// <summary>Null: there was no answer.</summary>
    public HttpStatusCode? Status => status;

    public bool IsTransient => status is null or HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError;
}
