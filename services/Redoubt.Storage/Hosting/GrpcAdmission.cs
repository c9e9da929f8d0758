using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Redoubt.Protocol.Tls;
using Redoubt.Storage.Tenants;

namespace Redoubt.Storage.Hosting;

/// <summary>A feature of each gRPC connection: until a call came on it, it holds one of the places for those that have not said who
/// they are, and is closed when its time is over.</summary>
internal sealed class GrpcAdmission
{
    private readonly ServedConnections _served;
    private readonly Lock _lock = new();
    private IDisposable? _place;
    private bool _admitted;
    private bool _ended;

    /// <param name="connection">Which has just been accepted.</param>
    /// <param name="served">Counts it once it is admitted.</param>
    /// <param name="enter">Takes a place for it.</param>
    public GrpcAdmission(ConnectionContext connection, ServedConnections served, Func<Action, IDisposable> enter)
    {
        _served = served;
        _place = enter(() => connection.Abort(new ConnectionAbortedException("the connection is not authenticated")));
        connection.Features.Set(this);
        connection.ConnectionClosed.Register(End);
    }

    /// <summary>The tenant whose CA checks the caller. The connection reaches no other, whatever its certificate names.</summary>
    public Tenant? Tenant { get; set; }

    /// <summary>The pool's CA checks the caller instead, who reaches no tenant's data.</summary>
    public bool IsOfPool { get; set; }

    /// <summary>Whose certificate the connection has shown; null without TLS, and before the first call.</summary>
    public CertifiedIdentity? Caller { get; private set; }

    /// <summary>A call came. False: as many connections as may be are served.</summary>
    /// <param name="certificate">The connection's; null without TLS.</param>
    public bool TryAdmit(X509Certificate2? certificate)
    {
        lock (_lock)
        {
            Caller ??= CertifiedIdentity.Of(certificate);
            if (_admitted || _ended)
            {
                return true;
            }

            if (!_served.TryAdd(Tenant, forBranch: Caller?.Branch is not null))
            {
                return false;
            }

            _admitted = true;
            _place?.Dispose();
            _place = null;
            return true;
        }
    }

    private void End()
    {
        lock (_lock)
        {
            _ended = true;
            _place?.Dispose();
            _place = null;
            if (_admitted)
            {
                _served.Remove(Tenant);
            }
        }
    }
}
