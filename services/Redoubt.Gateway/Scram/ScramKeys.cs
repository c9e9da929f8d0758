using Redoubt.Postgres.Scram;

namespace Redoubt.Gateway.Scram;

/// <summary>What a successful exchange leaves: enough to log in as the role until its verifier changes, and not the password.</summary>
internal sealed record ScramKeys(byte[] ClientKey, ScramVerifier Verifier);
