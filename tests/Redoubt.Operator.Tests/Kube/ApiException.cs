namespace Redoubt.Operator.Tests.Kube;

/// <summary>The API server refused a request of the test.</summary>
/// <param name="code">HTTP status.</param>
/// <param name="message">The server's message.</param>
internal sealed class ApiException(int code, string message) : Exception(message)
{
    public int Code => code;
}
