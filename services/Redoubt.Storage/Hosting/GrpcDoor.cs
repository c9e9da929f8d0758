using System.Globalization;
using Grpc.Core;
using Redoubt.Protocol;

namespace Redoubt.Storage.Hosting;

/// <summary>Lets a connection's first request on the gRPC port in, before anything of its body is read. With TLS its peer has shown a certificate by then.</summary>
internal sealed class GrpcDoor(RequestDelegate next, Refusals refusals, bool isShared)
{
    public Task InvokeAsync(HttpContext context)
    {
        if (context.Features.Get<GrpcAdmission>() is not { } admission)
        {
            return next(context); // the HTTP port
        }

        if (!admission.TryAdmit(context.Connection.ClientCertificate))
        {
            refusals.Add(Refusals.Full);
            return Refuse(context, new RpcException(new Status(StatusCode.ResourceExhausted, Refusals.Sentence(Refusals.Full))));
        }

        // The HTTP routes of a shared node are about all its tenants.
        string path = context.Request.Path.Value ?? "";
        if (isShared && (admission.IsOfPool != CallRules.IsForPool(path) || !path.StartsWith("/redoubt.", StringComparison.Ordinal)))
        {
            return Refuse(context, Refusal.Forbidden.ToException("the pool's certificate manages tenants, and a tenant's opens its data"));
        }

        // Here, because this port also serves the status and the drills.
        return admission.Caller is { Branch: not null } caller && !CallRules.IsForBranches(path)
            ? Refuse(context, Refusal.Forbidden.ToException(CallRules.OnlyForCluster(caller)))
            : next(context);
    }

    /// <summary>As gRPC answers when there is nothing but a status.</summary>
    private static Task Refuse(HttpContext context, RpcException error)
    {
        context.Response.ContentType = "application/grpc";
        context.Response.Headers["grpc-status"] = ((int)error.StatusCode).ToString(CultureInfo.InvariantCulture);
        context.Response.Headers["grpc-message"] = error.Status.Detail;
        foreach (var trailer in error.Trailers)
        {
            context.Response.Headers[trailer.Key] = trailer.Value;
        }

        return Task.CompletedTask;
    }
}
