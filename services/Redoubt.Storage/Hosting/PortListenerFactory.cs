using System.Net;
using Microsoft.AspNetCore.Connections;
using Redoubt.Hosting;
using Redoubt.Storage.Tenants;

namespace Redoubt.Storage.Hosting;

/// <summary>Makes Kestrel listen on a <see cref="SegmentEndPoint"/> with a <see cref="PortListener"/>, elsewhere with a <see cref="PatientListener"/>.</summary>
internal sealed class PortListenerFactory(StreamServer streams, PortLimits limits, TenantTable tenants, Refusals refusals, ILoggerFactory logs) : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    public bool CanBind(EndPoint endpoint) => endpoint is IPEndPoint;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var socket = PatientListenerFactory.Listen(endpoint);
        return ValueTask.FromResult<IConnectionListener>(
            endpoint is SegmentEndPoint ? new PortListener(socket, streams, limits, tenants, refusals, logs) : new PatientListener(socket, logs));
    }
}

/// <summary>The endpoint that gRPC and raw streams share.</summary>
internal sealed class SegmentEndPoint(IPEndPoint at) : IPEndPoint(at.Address, at.Port);
