using Redoubt.Postgres.Scram;

namespace Redoubt.Gateway.Scram;

/// <summary>The keys from a SCRAM exchange: enough to log in as the role until its verifier changes, but not the password.</summary>
internal sealed record ScramKeys(byte[] ClientKey, ScramVerifier Verifier);
