using Redoubt.Postgres.Scram;

namespace Redoubt.Gateway.Scram;

/// <summary>
/// The keys from a successful SCRAM exchange. They can log in as the role until its verifier changes, and are not its password.
/// </summary>
internal sealed record ScramKeys(byte[] ClientKey, ScramVerifier Verifier);
